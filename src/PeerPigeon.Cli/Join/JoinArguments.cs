using System.Net;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Join;

/// <summary>The parsed arguments of <c>pigeon join</c>.</summary>
internal sealed record JoinArguments
{
    /// <summary>Null if the peer relies on LAN discovery.</summary>
    public required Uri? Hub { get; init; }

    /// <summary>True if <c>--lan</c> was given. Null uses the setting <c>peerpigeon.lan.enabled</c>.</summary>
    public bool? Lan { get; init; }

    /// <summary>The failover hubs.</summary>
    public IReadOnlyList<Uri> OtherHubs { get; init; } = [];

    /// <summary>Provides the hub's access token; null if none is needed.</summary>
    public Func<CancellationToken, ValueTask<string?>>? HubToken { get; init; }

    /// <summary>Null if the state directory or the invitation names it.</summary>
    public required NetworkName? Network { get; init; }

    /// <summary>The invitation to a managed network, or null.</summary>
    public string? Invitation { get; init; }

    /// <summary>Whether the peer must not start outside a managed network.</summary>
    public bool RequiresManaged { get; init; }

    /// <summary>Whether the network is managed, by the invitation or by the state directory.</summary>
    public bool IsManaged { get; init; }

    public IReadOnlyList<ExposeRule> Expose { get; init; } = [];

    public IReadOnlyList<ForwardRule> Forward { get; init; } = [];

    /// <summary>False forbids the fallback. True uses the choice saved in the state directory, and otherwise allows it.</summary>
    public bool AllowFallback { get; init; } = true;

    /// <summary>True if <c>--unlisted</c> was given. Null uses the default, by which strict peers are unlisted.</summary>
    public bool? Unlisted { get; init; }

    /// <summary>Null uses the setting <c>peerpigeon.node-type</c>.</summary>
    public NodeType? NodeType { get; init; }

    /// <inheritdoc cref="MeshOptions.IsTemporary" />
    public bool IsTemporary { get; init; }

    /// <summary>Null uses the setting <c>peerpigeon.storage.buckets</c>.</summary>
    public IReadOnlyList<string>? Buckets { get; init; }

    public int MaxPeers { get; init; } = 3;

    public int MinPeers { get; init; } = 2;

    public string? PeerId { get; init; }

    public string? Name { get; init; }

    public IReadOnlyDictionary<string, string> Tags { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    public LinkArguments Link { get; init; } = LinkArguments.None;

    public IPEndPoint? Http { get; init; }

    /// <summary>The token that callers of the HTTP API need.</summary>
    public string? HttpToken { get; init; }

    /// <summary>Whether any client that reaches the API's port may use it to join the network.</summary>
    public bool AllowsAnyNewcomer { get; init; }

    /// <summary>The token with which peers may join through the API's port without API access, or null.</summary>
    public string? NewcomerToken { get; init; }

    /// <summary>Where <c>npm install peerpigeon</c> was run; null: the current directory.</summary>
    public string? NpmDirectory { get; init; }

    public string? StatePath { get; init; }

    /// <summary>The directory for received files. If null, files are refused, or with <c>--json</c> only hashed.</summary>
    public string? SavePath { get; init; }

    /// <summary>The maximum total size of received files.</summary>
    public long SaveQuotaBytes { get; init; } = (long)DiskQuota.DefaultQuotaGiB << 30;

    /// <summary>The rate limit for all outgoing streams in bytes per second, or null to use the settings.</summary>
    public long? UploadLimit { get; init; }

    public string? NetworkSecret { get; init; }

    /// <summary>The key of a private network; null: the network is open.</summary>
    public NetworkKey? NetworkKey { get; init; }

    public FileInfo? Config { get; init; }

    public bool Json { get; init; }

    public bool Verbose { get; init; }
}
