using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The action that a session takes for a client's message.</summary>
internal enum FrameAction
{
    Ignore,
    Refuse,
    Announce,
    Relay,
    Goodbye,
    Pong,
    IceServers,
}

/// <summary>The decision about one message.</summary>
/// <param name="Error">The error to send for a refusal; null where 1.1.3 sends none either.</param>
internal readonly record struct FrameVerdict(FrameAction Action, Refusal Reason = default, string? Error = null);

/// <summary>
/// Decides whether to handle, ignore or refuse a client's message. The sender and network in a message must match the session's own id and announced
/// network. It has no side effects.
/// </summary>
internal static class FrameRules
{
    /// <param name="self">The session's id.</param>
    /// <param name="network">The network that it is in; null before it announced and after its goodbye.</param>
    /// <param name="announced">Every name that it has announced.</param>
    /// <param name="isHub">Whether the session has sent a valid <see cref="HubProof"/>.</param>
    public static FrameVerdict Evaluate(SignalMessage message, PeerId self, NetworkName? network, IReadOnlyList<NetworkName> announced, bool isHub)
    {
        if (message.FromSystem || (message.From is { } from && from != self))
            return Refuse(Refusal.ForgedSender, $"fromPeerId is not this session's id {self}; omit it, and the hub sets it");

        return message.Kind switch
        {
            SignalKind.Announce => new(FrameAction.Announce),
            SignalKind.Offer or SignalKind.Answer or SignalKind.IceCandidate => Route(message, self, network, announced),
            SignalKind.ConnectionRejected when MayReject(message.Data) => Route(message, self, network, announced),
            SignalKind.Goodbye => EvaluateGoodbye(message, self, network, announced),
            SignalKind.Ping => new(FrameAction.Pong),
            SignalKind.IceServers => new(FrameAction.IceServers),
            SignalKind.Cleanup or SignalKind.CleanupAll or SignalKind.Proof => new(FrameAction.Ignore),
            SignalKind.PeerDiscovered => isHub ? new(FrameAction.Ignore) : Refuse(Refusal.NotAHub, error: null),
            _ => Refuse(Refusal.Unroutable, HubFrames.Unroutable(message.Type)),
        };
    }

    private static FrameVerdict Route(SignalMessage message, PeerId self, NetworkName? network, IReadOnlyList<NetworkName> announced)
    {
        if (network is not { } own)
            return Refuse(Refusal.NotAnnounced, $"'{message.Type}' before 'announce'; announce a network first");
        if (message.Network is { } named && named != own)
            return RefuseOtherNetwork(named, announced);
        return message.Target is not { } target || target == self ? Refuse(Refusal.NoTarget, error: null) : new(FrameAction.Relay);
    }

    private static FrameVerdict EvaluateGoodbye(SignalMessage message, PeerId self, NetworkName? network, IReadOnlyList<NetworkName> announced)
    {
        if (AnnounceRules.HasOtherPeerId(message.Data, self))
            return Refuse(Refusal.ForgedId, $"the peerId of the goodbye is not this session's id {self}; use that id, or omit it");
        if (network is not { } own)
            return new(FrameAction.Ignore);      // legacy peers send goodbye up to three times
        return message.Network is { } given && given != own ? RefuseOtherNetwork(given, announced) : new(FrameAction.Goodbye);
    }

    // An ICE candidate may still be in flight when its sender changes network, which is not a forgery.
    private static FrameVerdict RefuseOtherNetwork(NetworkName named, IReadOnlyList<NetworkName> announced) => announced.Contains(named)
        ? Refuse(Refusal.LeftNetwork, error: null)
        : Refuse(Refusal.ForgedNetwork, "networkName is not a network that this session has announced; announce it first");

    // 1.1.3 acts on any reason, and would close a good connection for its own conflicts of roles.
    private static bool MayReject(RawJson data) =>
        RejectionData.TryRead(data, out RejectionData? rejection, out _) && rejection.Reason is RejectionData.Full or RejectionData.Failed;

    private static FrameVerdict Refuse(Refusal reason, string? error) => new(FrameAction.Refuse, reason, error);
}
