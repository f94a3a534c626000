using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that no secret text appears as plaintext in anything that a member of the network sends to a neighbour or a hub.</summary>
/// <remarks>Records are sent in the form in which they are stored, so this covers disks too.</remarks>
internal sealed class NothingInClear(SimulatedWorld world, Findings findings, NetworkName network) : Checker(world, findings)
{
    private readonly List<(string Text, byte[] Bytes)> _hidden = [];

    /// <summary>The number of bytes searched.</summary>
    public long Searched { get; private set; }

    /// <summary>Registers a text that must never be sent as plaintext.</summary>
    public void Hide(string text) => _hidden.Add((text, Encoding.UTF8.GetBytes(text)));

    /// <summary>Like <see cref="Hide"/>, but also finds the text at any offset in a Base64 field. It should have ten characters or more.</summary>
    public void HideWithBase64(string text)
    {
        Hide(text);
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        for (var offset = 0; offset < 3; offset++)
            _hidden.Add((text, Encoding.ASCII.GetBytes(Convert.ToBase64String(bytes, offset, (bytes.Length - offset) / 3 * 3))));
    }

    public override void LinkSent(in ObservedFrame observed)
    {
        if (observed.Sender.Home == network)
            Search(observed.Sender, observed.Payload.Span, "a neighbour");
    }

    public override void HubMessage(in ObservedSignal observed)
    {
        if (observed is { IsUpward: true } && observed.Peer.Home == network)
            Search(observed.Peer, observed.Payload.Span, "its hub");
    }

    private void Search(Participant sender, ReadOnlySpan<byte> bytes, string receiver)
    {
        Searched += bytes.Length;
        foreach ((string text, byte[] hidden) in _hidden)
        {
            if (bytes.IndexOf(hidden) >= 0)
                Report(text, $"{sender.Id} sent '{text}' to {receiver} as plaintext");
        }
    }
}
