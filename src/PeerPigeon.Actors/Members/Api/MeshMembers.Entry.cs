using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

[SuppressMessage("Design", "CA1034", Justification = "The name is common, and means nothing without the members.")]
public sealed partial record MeshMembers
{
    /// <summary>A member in the table of <see cref="IPeerPigeonMesh.GetMemberTable"/>. For an offline one, it has what was last known.</summary>
    public sealed record Entry(PeerId PeerId)
    {
        internal const string SelfPath = "self", ForwardedPath = "forwarded";

        /// <summary>Its name, if it has one.</summary>
        public string? Name { get; init; }

        /// <summary>Its roles in a managed network.</summary>
        public IReadOnlyList<string> Roles { get; init; } = [];

        /// <summary>Its tags.</summary>
        public IReadOnlyDictionary<string, string> Tags { get; init; } = MemberProfile.NoTags;

        /// <summary>Null if this peer has never seen it.</summary>
        public NodeType? NodeType { get; init; }

        /// <summary>Its product and version; null if this peer has never seen it.</summary>
        public string? Agent { get; init; }

        /// <summary>Whether this peer can reach it.</summary>
        public bool IsOnline { get; init; }

        /// <summary>When it was last known to be running, by this peer's clock; null if this peer has never seen it.</summary>
        public DateTimeOffset? LastSeen { get; init; }

        /// <summary>Why it is offline; null while it is online.</summary>
        public string? OfflineReason { get; init; }

        /// <summary><c>direct</c>, <c>relay</c>, <c>forwarded</c> by other members, or <c>self</c>; null while it is offline.</summary>
        public string? Path { get; init; }

        /// <summary>The kinds of problems that it has reported. Its own list has their details.</summary>
        public ImmutableArray<MeshStatus.Problem> Problems { get; init; } = [];

        /// <summary>Whether it has set <see cref="MeshOptions.IsTemporary"/>.</summary>
        internal bool IsTemporary { get; init; }
    }

    /// <summary>The result of <see cref="IPeerPigeonMesh.PingAsync"/>.</summary>
    /// <param name="PeerId">The member.</param>
    /// <param name="Name">Its name, if it has one.</param>
    /// <param name="Path">As <see cref="Entry.Path"/>.</param>
    /// <param name="RoundTrip">The time until its answer.</param>
    public sealed record Pong(PeerId PeerId, string? Name, string Path, TimeSpan RoundTrip);
}
