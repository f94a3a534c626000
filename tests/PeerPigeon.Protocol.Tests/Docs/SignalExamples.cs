namespace PeerPigeon.Protocol.Tests.Docs;

/// <summary>Messages to and from a hub. Unknown fields, which are only kept for relaying, are left out.</summary>
internal static class SignalExamples
{
    private delegate bool Reader<T>(RawJson data, out T? read, out Rejection rejection) where T : SignalData;

    public static byte[] Understand(SignalMessage message) =>
        SignalCodec.Encode(message with { Data = Data(message.Kind, message.Data), Extra = default });

    private static RawJson Data(SignalKind kind, RawJson data) => kind switch
    {
        SignalKind.Connected => Known(Read<ConnectedData>(data, ConnectedData.TryRead) is { Hub: { } hub } connected
            ? connected with { Hub = hub with { Extra = default } }
            : throw new FormatException("no hub")),
        SignalKind.Announce => Known(Read<AnnounceData>(data, AnnounceData.TryRead)),
        SignalKind.PeerDiscovered => Known(Read<PeerDiscoveredData>(data, PeerDiscoveredData.TryRead)),
        SignalKind.NetworkCounts => Known(Read<NetworkCountsData>(data, NetworkCountsData.TryRead)),
        SignalKind.Challenge => Known(Read<ChallengeData>(data, ChallengeData.TryRead)),
        SignalKind.Proof => Known(Read<KeyProof>(data, KeyProof.TryRead)),
        SignalKind.IceServers => Known(Read<IceServersData>(data, IceServersData.TryRead)),
        SignalKind.IceCandidate => Known(Read<IceCandidateData>(data, IceCandidateData.TryRead)),
        SignalKind.Offer when DirectOffer.Matches(data) => Known(Read<DirectOffer>(data, DirectOffer.TryRead)),
        SignalKind.Answer when DirectAnswer.Matches(data) => Known(Read<DirectAnswer>(data, DirectAnswer.TryRead)),
        SignalKind.Offer or SignalKind.Answer => Known(Read<SessionDescription>(data, SessionDescription.TryRead)),
        // This field is only for humans and logs.
        SignalKind.Error when data.TryGetMember("reason", out RawJson reason) && reason.TryGetString(out string? word) =>
            Golden.Json($$"""{"reason":"{{word}}"}"""),
        _ => throw new FormatException($"no reader takes this data of {kind}"),
    };

    private static T Read<T>(RawJson data, Reader<T> reader) where T : SignalData =>
        reader(data, out T? read, out Rejection rejection) ? read! : throw new FormatException($"data: {rejection}");

    private static RawJson Known(SignalData data) => (data with { Extra = default }).ToJson();
}
