using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>Validates an announce message and converts it to an <see cref="Announcement"/>. It has no side effects.</summary>
internal static class AnnounceRules
{
    // A placeholder with as many digits as any timestamp before the year 2286.
    private const long AnyTime = 9_999_999_999_999;

    public static bool TryAccept(
        SignalMessage message,
        PeerId self,
        IReadOnlyList<NetworkName> announced,
        HubSettings settings,
        string epoch,
        [NotNullWhen(true)] out Announcement? announcement,
        out FrameVerdict refused)
    {
        announcement = null;
        refused = default;
        NetworkName network = message.Network ?? NetworkName.Global;
        HubLimits limits = settings.Limits;
        if (message.Data.Utf8.Length > limits.AnnounceBytes)
            refused = Refuse(
                Refusal.AnnounceBytes,
                $"announce data of {message.Data.Utf8.Length} bytes exceeds announce-bytes {limits.AnnounceBytes}; shorten it");
        else if (HasOtherPeerId(message.Data, self))
            refused = Refuse(Refusal.ForgedId, $"the peerId of the announce is not this session's id {self}; use that id, or omit it");
        else if (!TryRead(message.Data, out AnnounceData? data, out Rejection rejection))
            refused = Refuse(Refusal.InvalidMessage, $"announce data: {rejection.Detail}");
        else if ((data is { IsHub: true } || network == NetworkName.HubMesh || data?.HomeNetwork == NetworkName.HubMesh)
            && !HubProof.Holds(data?.HubProof, settings.Secret, epoch, self))
            refused = Refuse(
                Refusal.UnprovenHub, $"isHub and the network '{NetworkName.HubMesh}' require a valid hubProof for this hub's epoch; omit them");
        else if (data is not null && PeerFeatures.IsOutdated(data.Capabilities))
            refused = Refuse(
                Refusal.OutdatedVersion,
                $"this peer runs {PeerFeatures.VersionOf(data.Agent)}, which this hub refuses; upgrade it to {PeerFeatures.MinVersion} or later");
        else if (announced.Count >= limits.NetworksPerSession && !announced.Contains(network))
            refused = Refuse(
                Refusal.NetworksPerSession,
                $"this session has announced {announced.Count} networks, and networks-per-session allows {limits.NetworksPerSession}; reconnect");
        else
        {
            bool isHub = data is { IsHub: true } || network == NetworkName.HubMesh;
            announcement = new(
                network,
                data?.HomeNetwork,
                data is { Unlisted: true },
                isHub,
                data is { Agent: not null } or { Capabilities.Length: > 0 },
                data?.Capabilities.Contains(Capabilities.Counts) == true,
                AnnounceFilter.Publish(message.Data, self, isHub))
            {
                Role = RoleOf(data),
                TakesCoarseCounts = data?.Capabilities.Contains(Capabilities.CoarseCounts) == true,
            };
            int frameLength = HubFrames.PeerDiscovered(announcement.Public, network, self, AnyTime).Length;
            if (frameLength > limits.MessageBytes)
            {
                announcement = null;
                refused = Refuse(
                    Refusal.AnnounceBytes,
                    $"its peer-discovered message would have {frameLength} bytes, which exceeds message-bytes {limits.MessageBytes}; shorten the data");
            }
        }

        return announcement is not null;
    }

    private static MemberRole RoleOf(AnnounceData? data) =>
        data?.Capabilities.Contains(Capabilities.Server) == true ? MemberRole.Server
        : data?.Capabilities.Contains(Capabilities.Leaf) == true ? MemberRole.Leaf
        : MemberRole.Member;

    // Version 1.1.3 accepts an announcement without data.
    private static bool TryRead(RawJson raw, out AnnounceData? data, out Rejection rejection)
    {
        data = null;
        rejection = default;
        return raw.Kind is RawJsonKind.Absent or RawJsonKind.Null || AnnounceData.TryRead(raw, out data, out rejection);
    }

    /// <summary>Whether the data has a <c>peerId</c> other than the session's own.</summary>
    public static bool HasOtherPeerId(RawJson data, PeerId self) =>
        data.TryGetMember("peerId", out RawJson id)
            && id.Kind != RawJsonKind.Null && !(id.TryGetString(out string? text) && PeerId.TryParse(text, out PeerId named) && named == self);

    private static FrameVerdict Refuse(Refusal reason, string error) => new(FrameAction.Refuse, reason, error);
}
