using System.Collections.Immutable;
using Microsoft.Extensions.Configuration;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Hosting;

/// <summary>The values of <see cref="MeshOptions"/>, which documents them. Null means that an option is not set.</summary>
internal sealed record PeerOptions
{
    public const int DefaultMaxPeers = 3, DefaultMinPeers = 2;

    public static PeerOptions Unset { get; } = new();

    public string? NetworkName { get; init; }

    public bool? AllowGlobalFallback { get; init; }

    public string? NetworkSecret { get; init; }

    public string? NetworkKey { get; init; }

    public string? Invitation { get; init; }

    public bool RequireManagedNetwork { get; init; }

    public bool? Unlisted { get; init; }

    public Uri? SignalingUrl { get; init; }

    public ImmutableList<Uri> SignalingUrls { get; init; } = [];

    public string? HubToken { get; init; }

    public Func<CancellationToken, ValueTask<string?>>? HubTokenProvider { get; init; }

    public bool? LanDiscovery { get; init; }

    public bool? AutoConnect { get; init; }

    public string? PeerId { get; init; }

    public string? StatePath { get; init; }

    public bool? ShareStatePath { get; init; }

    public string? Name { get; init; }

    public ImmutableSortedDictionary<string, string> Tags { get; init; } = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    public PayloadSerializer? Serializer { get; init; }

    public bool? EnableDetailedErrors { get; init; }

    public NodeType? NodeType { get; init; }

    public bool? IsTemporary { get; init; }

    public ImmutableList<string>? Buckets { get; init; }

    public int? MaxPeers { get; init; }

    public int? MinPeers { get; init; }

    /// <summary>Whether the program connects the mesh itself, once it is ready to display events.</summary>
    public bool ProgramConnects { get; init; }

    /// <summary>Whether the mesh is opened at run time.</summary>
    public bool IsRoom { get; init; }

    /// <summary>The network of a room whose options choose none, so that rooms do not meet in "global" by mistake.</summary>
    public string? RoomNetworkName { get; init; }

    /// <summary>Whether the state directory remembers the network, and refuses another one.</summary>
    public NetworkPin NetworkPin { get; init; }

    /// <summary>Whether null was assigned to <see cref="NetworkName"/>, which usually means that a configuration value is missing.</summary>
    public bool WasNetworkNameNull { get; init; }

    /// <summary>The secrets to which null was assigned, which usually means that a configuration value or a tenant's column is missing.</summary>
    public ImmutableHashSet<string> NullSecrets { get; init; } = [];

    /// <summary>Whether the mesh only drains an unused state directory for a replica, which has the ports and the metrics.</summary>
    public bool IsDrain { get; init; }

    /// <summary>Whether <see cref="SignalingUrls"/> without a <see cref="SignalingUrl"/> follow the saved hubs, instead of replacing them.</summary>
    public bool AddsToSavedHubs { get; init; }

    /// <summary>The rules from the command line that are added to <c>services.expose</c>.</summary>
    public ImmutableList<ExposeRule> Expose { get; init; } = [];

    /// <summary>The rules from the command line that are added to <c>services.forward</c>.</summary>
    public ImmutableList<ForwardRule> Forward { get; init; } = [];

    /// <summary>The configuration that was passed to <c>AddPeerPigeon</c> or <c>WithPeerPigeon</c>.</summary>
    public IConfiguration? Section { get; init; }

    public string NetworkNameOrDefault => NetworkName ?? Protocol.NetworkName.Global.Value;

    public bool AutoConnectOrDefault => AutoConnect ?? true;

    public int MaxPeersOrDefault => MaxPeers ?? DefaultMaxPeers;

    public int MinPeersOrDefault => MinPeers ?? DefaultMinPeers;

    /// <summary>The default of <see cref="AllowGlobalFallback"/> if the state directory has none.</summary>
    public bool FallsBackByDefault => NetworkKey is null && RoomNetworkName is null;

    /// <summary>Whether the home network is managed, by an invitation or by the state directory.</summary>
    public bool IsManaged => !string.IsNullOrWhiteSpace(Invitation) || RosterFiles.ExistIn(StatePath);

    /// <summary>Whether <see cref="ShareStatePath"/> applies, which needs a path.</summary>
    public bool HasSharedStatePath => ShareStatePath == true && StatePath is not null;

    /// <summary>All configured hubs, the preferred one first.</summary>
    public ImmutableArray<Uri> Hubs => [.. (SignalingUrl is null ? SignalingUrls : SignalingUrls.Prepend(SignalingUrl)).Distinct()];

    /// <summary><see cref="Unlisted"/>, or its default for a mesh that starts with or without the fallback.</summary>
    public bool IsUnlisted(bool allowsFallback) => Unlisted ?? (NetworkKey is not null || !allowsFallback);

    public MeshOptions ToMeshOptions() => new MeshOptions().Change(_ => this);

    // The generated text would show the secrets.
    public override string ToString() => $"the options of '{NetworkNameOrDefault}'";
}
