namespace PeerPigeon.Interop.Tests.Members;

/// <summary>A peer under test: a browser tab or a native process. Every wait has a timeout whose error names the member.</summary>
internal interface IMember : IAsyncDisposable
{
    string PeerId { get; }

    /// <summary>The network that it joined.</summary>
    string Network { get; }

    /// <summary>The ids of its neighbours.</summary>
    Task<IReadOnlyCollection<string>> LinksAsync();

    /// <summary>Whether it has a pending offer. Abandoning that offer may close a link.</summary>
    Task<bool> IsOfferingAsync();

    /// <summary>Waits until it is linked with all of these peers and has no pending offer that could close a link.</summary>
    Task LinkedAsync(IReadOnlyCollection<string> peers, TimeSpan within);

    /// <summary>Waits until no link with a peer is left.</summary>
    Task UnlinkedAsync(string peer);

    Task BroadcastAsync(string content);

    Task DirectAsync(string to, string content);

    /// <summary>All messages received so far.</summary>
    Task<IReadOnlyList<ReceivedText>> ReceivedAsync();

    /// <summary>Waits until it has received all of these messages, from any sender.</summary>
    Task ReceivesAsync(IReadOnlyCollection<string> contents);

    /// <summary>Sends <see cref="SeededBytes"/> to a neighbour as one binary message.</summary>
    /// <returns>Their SHA-256.</returns>
    Task<string> SendBinaryAsync(string to, int size, int seed);

    /// <summary>Waits for the first binary message of that size from that peer.</summary>
    Task<ReceivedBinary> BinaryAsync(string from, int size);

    /// <summary>Streams <see cref="SeededBytes"/> to a neighbour.</summary>
    /// <returns>Their SHA-256.</returns>
    Task<string> SendStreamAsync(string to, int size, int seed);

    /// <summary>Waits for the first stream from that peer to end.</summary>
    Task<ReceivedStream> StreamAsync(string from);

    /// <summary>Stops without a graceful leave: the tab is closed, or the process is killed.</summary>
    Task KillAsync();

    /// <summary>Its state and recent log lines, for a failure report.</summary>
    Task<string> DescribeAsync();
}
