using System.Globalization;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Tracks one direct message and its outcome.</summary>
internal sealed class DirectMessage(int number, SimulatedPeer sender, PeerId to, Participant? target, DateTimeOffset at)
{
    public SimulatedPeer Sender => sender;

    public PeerId To => to;

    /// <summary>The participant with the addressed id; null if there is none.</summary>
    public Participant? Target => target;

    public DateTimeOffset At => at;

    public int Arrivals { get; set; }

    public Task<SentDirectMessage>? Answer { get; set; }

    /// <summary>Whether neither sender nor target has crashed since the message was sent.</summary>
    public bool BothSurvived => sender.Incarnation == SenderIncarnation && target?.Incarnation == TargetIncarnation;

    public bool SenderSurvived => sender.Incarnation == SenderIncarnation;

    public bool IsAcknowledged => Answer is { IsCompletedSuccessfully: true, Result.Acknowledged: true };

    /// <summary>The reason for the failure; null on success.</summary>
    public string? Error => Answer is { IsFaulted: true } ? (Answer.Exception.InnerException as MeshException)?.Code ?? "another fault" : null;

    public string Text { get; } = string.Create(CultureInfo.InvariantCulture, $"dm {number}");

    private int SenderIncarnation { get; } = sender.Incarnation;

    private int? TargetIncarnation { get; } = target?.Incarnation;
}

/// <summary>Checks that acknowledged direct messages arrived, that none arrives twice, and that every sender gets a result.</summary>
internal sealed class AcknowledgedArrived(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    private readonly List<DirectMessage> _all = [];

    public IReadOnlyList<DirectMessage> All => _all;

    /// <summary>The hop count of each direct message delivered to a native peer.</summary>
    public List<int> Hops { get; } = [];

    /// <summary>Direct message, acknowledgement and search frames, counted once per link.</summary>
    public long Frames { get; private set; }

    /// <summary>The bytes of those frames and of the hop-by-hop replies to them.</summary>
    public long Bytes { get; private set; }

    public DirectMessage Send(SimulatedPeer sender, PeerId to)
    {
        var message = new DirectMessage(_all.Count, sender, to, World.TryFind(to, out Participant? target) ? target : null, Now);
        _all.Add(message);
        sender.Host.Begin(() => message.Answer = sender.Mesh.SendDirectMessageAsync(to, message.Text));
        return message;
    }

    public override void LinkSent(in ObservedFrame observed)
    {
        ReadOnlySpan<byte> head = observed.Payload.Span[..Math.Min(observed.Payload.Length, 128)];
        bool isRouted = head.IndexOf("\"subtype\":\"dm\""u8) >= 0
            || head.IndexOf("\"subtype\":\"pigeon-ack\""u8) >= 0 || head.IndexOf("\"subtype\":\"pigeon-search\""u8) >= 0;
        if (isRouted)
            Frames++;
        if (isRouted || head.IndexOf("\"kind\":\"taken\""u8) >= 0 || head.IndexOf("\"kind\":\"no-way\""u8) >= 0)
            Bytes += observed.Payload.Length;
    }

    public override void MessageReceived(SimulatedPeer peer, MeshMessage message)
    {
        if (message.Direct)
            Hops.Add(message.Hops);
    }

    public override void Delivered(Participant peer, string text, int hops)
    {
        if (!text.StartsWith("dm ", StringComparison.Ordinal)
            || !int.TryParse(text.AsSpan(3), NumberStyles.None, CultureInfo.InvariantCulture, out int number) || number >= _all.Count)
            return;
        DirectMessage message = _all[number];
        if (!message.To.SameBytes(peer.Id))
            Report($"astray {number}", $"direct message {number} to {message.To} was delivered to {peer.Id}");
        else if (++message.Arrivals > 1)
            Report($"twice {number}", $"direct message {number} of {message.Sender.Id} reached {peer.Id} {message.Arrivals} times");
    }

    /// <summary>Checks the results of the messages. Call it after the acknowledgement timeout has elapsed.</summary>
    public void CheckAnswers(IEnumerable<DirectMessage> messages)
    {
        foreach (DirectMessage message in messages.Where(message => message.SenderSurvived))
        {
            if (message.Answer is not { IsCompleted: true })
                Report($"silent {message.Text}", $"{message.Text} of {message.Sender.Id} to {message.To} never completed");
            else if (message.IsAcknowledged && message.Arrivals == 0)
                Report($"false {message.Text}", $"{message.Text} of {message.Sender.Id} to {message.To} was acknowledged and never arrived");
            else if (message.Target is LegacyPeer && message.Error is null && message.Arrivals == 0)
                Report(
                    $"lost {message.Text}",
                    $"{message.Text} of {message.Sender.Id} to the legacy peer {message.To} was reported as sent, but never arrived");
            else if (message.Error is { } code && code is not MeshErrors.NotAcknowledged and not MeshErrors.UnknownPeer)
                Report($"error {code}", $"{message.Text} of {message.Sender.Id} to {message.To} failed with {code}");
            else if (message.Target is LegacyPeer && message.IsAcknowledged)
                Report($"foreign {message.Text}", $"{message.Text} to the legacy peer {message.To} was acknowledged, which legacy peers cannot do");
        }
    }
}
