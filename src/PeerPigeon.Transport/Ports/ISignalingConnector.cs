using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Opens client connections to hubs.</summary>
internal interface ISignalingConnector
{
    /// <summary>Opens one connection; the caller owns it and closes it.</summary>
    /// <param name="hub">ws, wss, http or https; path and query are kept.</param>
    /// <param name="self">Goes into the query as <c>peerId</c>.</param>
    /// <param name="stop">Cancels the operation.</param>
    /// <exception cref="SignalingException">The hub is unreachable, refuses, or times out.</exception>
    Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, CancellationToken stop);

    /// <summary>The hub's listed networks, sorted by name. Needs no connection.</summary>
    /// <param name="hub">ws, wss, http or https. The list is requested below its path, and then at the root.</param>
    /// <param name="stop">Cancels the operation.</param>
    /// <exception cref="SignalingException">The hub is unreachable, times out, or has no list, like a 1.1.3 hub.</exception>
    Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, CancellationToken stop);
}

/// <summary>One open connection to a hub. Members may be called from any thread; the receiver is never called from within one.</summary>
internal interface ISignalingConnection
{
    /// <summary>Bytes accepted and not yet handed to the network.</summary>
    long PendingBytes { get; }

    /// <summary>Starts delivery. Earlier messages are buffered.</summary>
    /// <exception cref="InvalidOperationException">Called a second time.</exception>
    void Start(ISignalingReceiver receiver);

    /// <summary>Queues one text message; never blocks. The bytes must not be modified afterwards.</summary>
    SendOutcome TrySend(ReadOnlyMemory<byte> utf8);

    /// <summary>Flushes the queued messages, within a bounded time, and closes with code 1000. Further calls do nothing.</summary>
    /// <param name="reason">The close reason that the hub sees; 1.1.3 uses <c>Client disconnect</c>.</param>
    void Close(string reason);
}

/// <summary>Receives a hub's messages. Calls are sequential and in order; an implementation must not block.</summary>
internal interface ISignalingReceiver
{
    /// <summary>A message arrived, text or binary: a hub may send JSON either way.</summary>
    /// <param name="utf8">The unvalidated bytes, which remain valid after the call.</param>
    /// <param name="release">Call it once when done; reading pauses while too many bytes are unreleased. Null if there is no flow control.</param>
    void OnMessage(ReadOnlyMemory<byte> utf8, Action? release);

    /// <summary>The connection is gone. Exactly once, after the last message.</summary>
    /// <param name="code">The close code, or null when there was no close frame.</param>
    /// <param name="reason">For logs; the text may come from the hub.</param>
    void OnClosed(int? code, string reason);
}

/// <summary>A hub could not be reached, or refused the connection. The message names the hub, the cause and the bound.</summary>
internal sealed class SignalingException : Exception
{
    /// <summary>Creates an exception without a message.</summary>
    public SignalingException()
    {
    }

    /// <summary>Creates an exception with a message.</summary>
    public SignalingException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with a message and its cause.</summary>
    public SignalingException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
