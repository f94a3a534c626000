using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MeshProtocol;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Validates the send commands of the application and of bridges.</summary>
internal static class SendRefusals
{
    /// <summary>Returns the reason why a command cannot be sent, or null if it can.</summary>
    /// <param name="isConnected">Whether the mesh is connected and not disconnecting.</param>
    public static Refused? Of(ICommand command, MeshStatus status, bool isConnected) => command switch
    {
        SendBroadcast m when string.IsNullOrWhiteSpace(m.Content) =>
            new(MeshErrors.BadContent, "a broadcast needs text with at least one character that is not white space"),
        SendBroadcast m when m.Content.Length > ProtocolLimits.Default.MaxFrameBytes =>
            new(MeshErrors.TooLarge, $"{m.Content.Length} characters exceed the limit of {ProtocolLimits.Default.MaxFrameBytes} bytes; split them"),
        SendJson m when m.To.SameBytes(status.PeerId) =>
            new(MeshErrors.BadPeerId, "a peer cannot send a direct message to itself; choose another peer"),
        SendBytes m when m.Bytes.Length > ProtocolLimits.Default.MaxFrameBytes =>
            new(
                MeshErrors.TooLarge,
                $"{m.Bytes.Length} bytes exceed the frame limit of {ProtocolLimits.Default.MaxFrameBytes} bytes; split them, or send a stream"),
        TellOn m when m.To != status.OriginalNetworkName =>
            new(MeshErrors.NotConnected, $"the mesh is now in network '{status.OriginalNetworkName}', not in '{m.To}'"),
        _ when !isConnected => new(MeshErrors.NotConnected, "the mesh is disconnected; connect first"),
        _ => null,
    };

    /// <summary>Returns the refusal of a command whose recipient runs an earlier release, or null.</summary>
    public static Refused? OfVersion(ICommand command, OutdatedPeers outdated)
    {
        PeerId? to = command switch { SendJson m => m.To, SendBytes m => m.To, SendStream m => m.To, _ => default(PeerId?) };
        return to is { } recipient && outdated.Explain(recipient) is { } reason ? new(MeshErrors.PeerUnreachable, reason) : null;
    }

    /// <summary>Returns the reason why the policy of a managed network forbids a command, or null.</summary>
    public static Refused? OfPolicy(ICommand command, ManagedNetwork? network)
    {
        if (network is null)
            return null;
        (string? feature, PeerId? to) = command switch
        {
            SendBroadcast or TellOn => (PolicyFeatures.Broadcast, null),
            SendJson m => (PolicyFeatures.Direct, m.To),
            SendBytes m => (PolicyFeatures.Direct, m.To),
            SendStream m => (PolicyFeatures.Files, m.To),
            UseDht { Command: DhtProtocol.Put or DhtProtocol.Delete } => (PolicyFeatures.Records, null),
            _ => default((string?, PeerId?)),
        };
        MeshException? error = feature is null ? null
            : network.Access.Deny(network.Self, Permission.Use, feature) ?? (to is { } recipient ? network.Access.DenyNonMember(recipient) : null);
        return error is null ? null : new(error.Code, error.Message);
    }
}
