using System.Globalization;
using System.Text;
using PeerPigeon.Actors;
using PeerPigeon.Core;

namespace PeerPigeon.Simulation;

/// <summary>
/// Checks that no message with a forged signature is delivered, and that no unsigned message in another peer's name is marked verified.
/// </summary>
internal sealed class NoForgeryVerified(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    public override void MessageReceived(SimulatedPeer peer, MeshMessage message)
    {
        string text = Convert.ToString(message.Content, CultureInfo.InvariantCulture) ?? "";
        if (text.StartsWith(Adversary.Forged, StringComparison.Ordinal))
            Report($"forged {peer.Id}", $"{peer.Id} delivered '{text}', which has a forged signature of {message.From}");
        else if (message.Verified && (text.StartsWith(Adversary.Pretended, StringComparison.Ordinal)
            || !World.TryFind(message.From, out Participant? from) || from is Adversary))
            Report($"verified {peer.Id}", $"{peer.Id} delivered '{text}' from {message.From} as verified");
    }
}

/// <summary>Checks that no link to an honest peer, native or legacy, is closed or refused for misbehaviour.</summary>
internal sealed class HonestNotRefused(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    private static readonly byte[] Reason = Encoding.UTF8.GetBytes($"\"reason\":\"{LinkReasons.Misbehaved}\"");

    /// <summary>The number of links to adversaries that were closed for misbehaviour.</summary>
    public long Adversaries { get; private set; }

    /// <summary>The number of links to honest peers that were closed for misbehaviour.</summary>
    public long Honest { get; private set; }

    public override void LinkSent(in ObservedFrame observed)
    {
        if (observed.IsBinary || observed.Payload.Length > 256 || observed.Sender is not SimulatedPeer || observed.Payload.Span.IndexOf(Reason) < 0)
            return;
        if (observed.Receiver is Adversary)
        {
            Adversaries++;
            return;
        }

        Honest++;
        Report($"refused {observed.Receiver.Id}", $"{observed.Sender.Id} closed its link to the honest peer {observed.Receiver.Id} for misbehaviour");
    }
}

/// <summary>Checks that every acknowledged direct message was received by its target.</summary>
internal sealed class NoFalseAcknowledgement(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    private readonly List<(string Text, SimulatedPeer From, SimulatedPeer To, Task<SentDirectMessage> Answer)> _sent = [];
    private readonly HashSet<string> _received = new(StringComparer.Ordinal);

    /// <summary>The number of direct messages that were sent, or acknowledged.</summary>
    public int Sent => _sent.Count;

    /// <inheritdoc cref="Sent" />
    public int Acknowledged => _sent.Count(dm => dm.Answer is { IsCompletedSuccessfully: true, Result.Acknowledged: true });

    public void Send(SimulatedPeer from, SimulatedPeer to)
    {
        string text = string.Create(CultureInfo.InvariantCulture, $"dm {_sent.Count} to {to.IdText}");
        World.Settle();
        World.Begin(() =>
        {
            Task<SentDirectMessage> answer = from.Mesh.SendDirectMessageAsync(to.Id, text);
            _sent.Add((text, from, to, answer));
            return answer;
        });
        World.Settle();
    }

    public override void MessageReceived(SimulatedPeer peer, MeshMessage message)
    {
        if (message.Direct
            && Convert.ToString(message.Content, CultureInfo.InvariantCulture) is { } text && text.EndsWith(peer.IdText, StringComparison.Ordinal))
            _received.Add(text);
    }

    public override void Sample(DateTimeOffset now)
    {
        foreach ((string text, SimulatedPeer from, SimulatedPeer to, Task<SentDirectMessage> answer) in _sent)
        {
            if (answer is { IsCompletedSuccessfully: true, Result.Acknowledged: true } && !_received.Contains(text))
                Report(text, $"{from.Id} reported '{text}' as acknowledged, but {to.Id} never received it");
        }
    }
}
