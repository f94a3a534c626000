using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The hub side of in-memory signaling. A thin adapter connects it to the real hub.</summary>
internal interface IMemoryHub
{
    /// <summary>A client has connected.</summary>
    /// <param name="peerId">The query's <c>peerId</c>.</param>
    /// <param name="socket">The socket for sending to the client.</param>
    IMemoryHubSession Open(string? peerId, IMemoryHubSocket socket);

    /// <summary>Lists the hub's networks. Completes on the clock's own thread.</summary>
    Task<ImmutableArray<NetworkListing>> ListNetworksAsync();
}

/// <summary>The hub's handler for one client connection. Calls are sequential and in order.</summary>
internal interface IMemoryHubSession
{
    /// <summary>Handles a message. The next one is delivered after the returned task completes.</summary>
    ValueTask OnMessageAsync(ReadOnlyMemory<byte> utf8, bool isBinary);

    /// <summary>A sign of life: a pong, or any byte.</summary>
    void OnActivity();

    /// <summary>The connection is gone. Exactly once, last.</summary>
    void OnClosed(int? code, string reason);
}

/// <summary>The hub's end of a connection. Never blocks, never calls the session from within.</summary>
internal interface IMemoryHubSocket
{
    /// <summary>A synthetic client address, for logs.</summary>
    string? RemoteAddress { get; }

    /// <summary>The bytes in flight to the client.</summary>
    long PendingBytes { get; }

    /// <summary>Queues one text message for the client.</summary>
    SendOutcome TrySend(ReadOnlyMemory<byte> utf8);

    /// <summary>Sends a ping; a healthy client responds after one round trip.</summary>
    void Ping();

    /// <summary>Closes after the queued messages have been delivered.</summary>
    void Close(int code, string reason);
}
