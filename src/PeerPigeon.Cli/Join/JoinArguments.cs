using System.Net;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Join;

/// <summary>What <c>join</c> was asked for.</summary>
internal sealed record JoinArguments
{
    public required Uri Hub { get; init; }

    /// <summary>Hubs for while that one is gone.</summary>
    public IReadOnlyList<Uri> OtherHubs { get; init; } = [];

    /// <summary>Gives the token that the hub wants to see; null: it wants none.</summary>
    public Func<CancellationToken, ValueTask<string?>>? HubToken { get; init; }

    public required NetworkName Network { get; init; }

    /// <summary>False when forbidden; true leaves it to what the state directory remembers, else it is allowed.</summary>
    public bool AllowFallback { get; init; } = true;

    /// <summary>True when asked for; null leaves it to the rule that strict peers are unlisted.</summary>
    public bool? Unlisted { get; init; }

    public int MaxPeers { get; init; } = 3;

    public int MinPeers { get; init; } = 2;

    public string? PeerId { get; init; }

    public LinkChoice Link { get; init; } = LinkChoice.None;

    public IPEndPoint? Http { get; init; }

    /// <summary>What callers of the API from beyond this machine must have.</summary>
    public string? HttpToken { get; init; }

    /// <summary>Whether everybody who reaches the API's port may join the network there.</summary>
    public bool TakesEverybody { get; init; }

    /// <summary>With which others may, beside those who may use the API; null: none.</summary>
    public string? NewcomerToken { get; init; }

    /// <summary>Where <c>npm install peerpigeon</c> was run; null: the current directory.</summary>
    public string? NpmDirectory { get; init; }

    public string? StatePath { get; init; }

    /// <summary>Where files from neighbours go; null: they are refused, or with JSON read for their sums.</summary>
    public string? SavePath { get; init; }

    /// <summary>Bytes that neighbours may put there in all.</summary>
    public long SaveQuotaBytes { get; init; } = (long)DiskShare.DefaultQuotaGiB << 30;

    /// <summary>Bytes a second of all outgoing streams; null: as the settings say.</summary>
    public long? UploadLimit { get; init; }

    public string? NetworkSecret { get; init; }

    /// <summary>The key of a private network; null: the network is open.</summary>
    public NetworkKey? NetworkKey { get; init; }

    public FileInfo? Config { get; init; }

    public bool Json { get; init; }

    public bool Verbose { get; init; }
}
