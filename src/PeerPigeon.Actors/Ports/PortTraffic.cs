namespace PeerPigeon.Actors.Ports;

/// <summary>Counts the connections and bytes of one exposed or forwarded port. Thread-safe.</summary>
/// <param name="port">The port, without figures.</param>
internal sealed class PortTraffic(MeshStatus.Port port)
{
    private int _open;
    private long _total, _failed, _sent, _received;

    public MeshStatus.Port Status => port with
    {
        Connections = Volatile.Read(ref _open), TotalConnections = Volatile.Read(ref _total), FailedConnections = Volatile.Read(ref _failed),
        BytesSent = Volatile.Read(ref _sent), BytesReceived = Volatile.Read(ref _received),
    };

    public void OnSent(int bytes) => Interlocked.Add(ref _sent, bytes);

    public void OnReceived(int bytes) => Interlocked.Add(ref _received, bytes);

    /// <summary>Counts a connection while it runs.</summary>
    /// <param name="connect">Runs it, and returns why it failed, or null.</param>
    public async Task<string?> CountAsync(Func<Task<string?>> connect)
    {
        Interlocked.Increment(ref _total);
        Interlocked.Increment(ref _open);
        try
        {
            string? failure = await connect();
            Interlocked.Add(ref _failed, failure is null ? 0 : 1);
            return failure;
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }
}
