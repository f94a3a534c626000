using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>Opens outgoing TCP connections. It races the addresses of a name (Happy Eyeballs, RFC 8305), so a dead one costs little.</summary>
internal static class TcpDialer
{
    /// <summary>The most addresses that one connection tries.</summary>
    public const int MaxAddresses = 16;

    /// <summary>The head start of each attempt (RFC 8305 §5).</summary>
    public static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <exception cref="SocketException">The name does not resolve, or every address failed.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, CancellationToken stop)
    {
        using var lookups = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            (IPAddress[] first, Task<IPAddress[]>? later) = await HostLookup.StartAsync(host, lookups.Token);
            return await RaceAsync(WithPort(first, port), later is null ? null : WithPortAsync(later), AttemptAsync, TimeProvider.System, stop);
        }
        finally
        {
            await lookups.CancelAsync();
        }

        async Task<IPEndPoint[]> WithPortAsync(Task<IPAddress[]> lookup) => WithPort(await lookup, port);
    }

    /// <exception cref="SocketException">Every address failed.</exception>
    public static Task<Socket> ConnectAsync(IEnumerable<IPEndPoint> addresses, CancellationToken stop) =>
        RaceAsync(addresses, later: null, AttemptAsync, TimeProvider.System, stop);

    /// <summary>The addresses of a name or an IP literal, in the system's order of preference.</summary>
    /// <exception cref="SocketException">The name does not resolve.</exception>
    public static async Task<IPEndPoint[]> ResolveAsync(string host, int port, CancellationToken stop) =>
        WithPort(await HostLookup.FirstAsync(host, stop), port);

    /// <summary>Alternates between the address families, starting with that of the first address (RFC 8305 §4).</summary>
    public static IEnumerable<IPEndPoint> Interleave(IEnumerable<IPEndPoint> addresses) => addresses
        .Distinct()
        .GroupBy(address => address.AddressFamily)
        .SelectMany(family => family.Index())
        .OrderBy(entry => entry.Index)
        .Select(entry => entry.Item)
        .Take(MaxAddresses);

    /// <summary>Whether an attempt failed because this machine has no route or no support for the address family.</summary>
    public static bool IsUnroutable(SocketException fault) => fault.SocketErrorCode
        is SocketError.NetworkUnreachable or SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported;

    /// <summary>
    /// Starts the next attempt after <see cref="AttemptDelay"/>, or as soon as one fails. Returns the first connection, and closes all others.
    /// The addresses of a slower lookup join the race when they arrive.
    /// </summary>
    internal static async Task<T> RaceAsync<T>(
        IEnumerable<IPEndPoint> addresses, Task<IPEndPoint[]>? later, Func<IPEndPoint, CancellationToken, Task<T>> attempt, TimeProvider time,
        CancellationToken stop)
        where T : IDisposable
    {
        Queue<IPEndPoint> untried = new(Interleave(addresses));
        List<IPEndPoint> tried = [];
        List<Task<T>> running = [];
        SocketException? fault = null;
        using var race = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            while (untried.Count + running.Count > 0 || later is not null)
            {
                stop.ThrowIfCancellationRequested();
                if (later is { IsCompleted: true })
                {
                    IPEndPoint[] more = await later;
                    untried = new(Interleave(more.Concat(untried).Except(tried)).Take(MaxAddresses - tried.Count));
                    later = null;
                    continue;
                }

                Task headStart = Task.Delay(untried.Count > 1 ? AttemptDelay : Timeout.InfiniteTimeSpan, time, race.Token);
                if (untried.TryDequeue(out IPEndPoint? address))
                {
                    tried.Add(address);
                    running.Add(attempt(address, race.Token));
                }

                if (await Task.WhenAny([.. running, headStart, later ?? headStart]) is not Task<T> ended || !running.Remove(ended))
                    continue;
                try
                {
                    return await ended;
                }
                catch (SocketException e)
                {
                    // Report a refusal by the server in preference to this machine's lack of IPv6.
                    fault = fault is null || IsUnroutable(fault) ? e : fault;

                    // A server that refuses has been reached. Waiting for its other addresses would turn the refusal into a timeout.
                    if (e.SocketErrorCode == SocketError.ConnectionRefused && later is { IsCompleted: false } && untried.Count + running.Count == 0)
                        throw;
                }
            }

            throw fault ?? new SocketException((int)SocketError.HostNotFound);
        }
        finally
        {
            await race.CancelAsync();
            foreach (Task<T> loser in running)
            {
                await ((Task)loser).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (loser.IsCompletedSuccessfully)
                    (await loser).Dispose();
            }
        }
    }

    private static IPEndPoint[] WithPort(IPAddress[] addresses, int port) =>
        [.. addresses.Select(ip => new IPEndPoint(ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip, port))];

    private static async Task<Socket> AttemptAsync(IPEndPoint address, CancellationToken stop)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            await socket.ConnectAsync(address, stop);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
