using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Resolves names with one-shot mDNS queries (RFC 6762 §5.1). A query is sent twice within a second, and the first response is cached for a few
/// seconds.
/// </summary>
/// <param name="wire">Owned by the resolver from now on.</param>
/// <param name="time">Drives the timeouts and the cache.</param>
/// <param name="random">Generates query ids, which guard against off-link spoofing.</param>
internal sealed class MdnsResolver(IMdnsTransport wire, TimeProvider time, RandomFill random) : IMdnsResolver
{
    /// <summary>The maximum number of concurrent queries. Further names are not resolved.</summary>
    public const int MaxQueries = 32;

    /// <summary>The cache size, including negative results.</summary>
    public const int MaxCacheEntries = 64;

    private const int Attempts = 2;

    /// <summary>RFC 6762 §5.2 says 1 s between queries. That is too long for an address that the remote peer's checks also reveal.</summary>
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(5);

    private readonly Lock _guard = new();
    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<string, Query> _queries = new(StringComparer.OrdinalIgnoreCase);
    private readonly CancellationTokenSource _stop = new();
    private int _running;

    /// <summary>Names not asked for because <see cref="MaxQueries"/> were in progress.</summary>
    public long Refused { get; private set; }

    /// <inheritdoc />
    public Task<ImmutableArray<IPAddress>> ResolveAsync(string name, CancellationToken cancel)
    {
        Query query;
        lock (_guard)
        {
            _stop.Token.ThrowIfCancellationRequested();
            TimeSpan now = time.GetElapsedTime(_start);
            if (_queries.TryGetValue(name, out Query? known) && known.Until > now)
                return known.Answer.Task.WaitAsync(cancel);
            if (_running >= MaxQueries || !HasRoom(now))
            {
                Refused++;
                return Task.FromResult(ImmutableArray<IPAddress>.Empty);
            }

            query = new(name, NewId());
            _queries[name] = query;
            _running++;
        }

        _ = RunQueryAsync(query);
        return query.Answer.Task.WaitAsync(cancel);
    }

    /// <inheritdoc />
    public void Dispose()
    {
        _stop.Cancel();
        wire.Dispose();
        lock (_guard)
        {
            foreach (Query query in _queries.Values)
                query.Answer.TrySetCanceled();
            _queries.Clear();
        }
    }

    /// <summary>Encodes a query for the addresses of one family; browsers answer one question per message.</summary>
    /// <returns>Empty for a name that DNS cannot carry, or that is not <c>.local</c>.</returns>
    internal static byte[] QueryFor(string name, ushort id, bool isIPv6) =>
        name.EndsWith(".local", StringComparison.OrdinalIgnoreCase) && DnsCodec.IsValidName(name)
            ? DnsCodec.Write(new(id, IsResponse: false, [new(name, isIPv6 ? DnsType.Aaaa : DnsType.A) { WantsUnicast = true }], []))
            : [];

    private async Task RunQueryAsync(Query query)
    {
        try
        {
            for (var i = 0; i < Attempts && !query.Answer.Task.IsCompleted; i++)
            {
                Send(query, isIPv6: false);
                Send(query, isIPv6: true);
                try
                {
                    await query.Answer.Task.WaitAsync(QueryTimeout, time, _stop.Token);
                }
                catch (TimeoutException)
                {
                    // Retry.
                }
                catch (OperationCanceledException)
                {
                    query.Answer.TrySetCanceled();
                }
            }
        }
        finally
        {
            // Even if the transport threw, complete the query and free its slot.
            query.Answer.TrySetResult([]);
            lock (_guard)
            {
                query.Until = time.GetElapsedTime(_start) + CacheLifetime;
                _running--;
            }
        }
    }

    private void Send(Query query, bool isIPv6)
    {
        if (QueryFor(query.Name, query.Id, isIPv6) is { Length: > 0 } bytes)
            wire.Send(bytes, OnResponse);
    }

    /// <summary>Handles a response. It must come from port 5353 (RFC 6762 §6), with the query's id, or with id 0 if it was multicast.</summary>
    private void OnResponse(IPEndPoint from, ReadOnlyMemory<byte> message)
    {
        Query[] pending;
        lock (_guard)
            pending = [.. _queries.Values.Where(query => !query.Answer.Task.IsCompleted)];
        if (pending.Length == 0 || from.Port != MdnsSocket.Port || !DnsCodec.TryRead(message.Span, out DnsMessage? response) || !response.IsResponse)
            return;

        foreach (Query query in pending.Where(query => response.Id == 0 || query.Id == response.Id))
        {
            ImmutableArray<IPAddress> answer = [.. response.AddressesOf(query.Name).DistinctBy(address => address.AddressFamily)];
            if (!answer.IsEmpty)
                query.Answer.TrySetResult([.. answer.Select(address => Scoped(address, from.Address))]);
        }
    }

    /// <summary>A link-local address lives on the link that the answer came from.</summary>
    private static IPAddress Scoped(IPAddress address, IPAddress from) =>
        address.IsIPv6LinkLocal && from is { AddressFamily: AddressFamily.InterNetworkV6, ScopeId: > 0 }
            ? new(address.GetAddressBytes(), from.ScopeId)
            : address;

    private bool HasRoom(TimeSpan now)
    {
        foreach (Query stale in _queries.Values.Where(query => query.Until <= now).ToArray())
            _queries.Remove(stale.Name);
        return _queries.Count < MaxCacheEntries;
    }

    private ushort NewId()
    {
        Span<byte> bytes = stackalloc byte[2];
        random(bytes);
        return (ushort)(BinaryPrimitives.ReadUInt16BigEndian(bytes) | 1);
    }

    private sealed class Query(string name, ushort id)
    {
        public string Name { get; } = name;

        public ushort Id { get; } = id;

        public TimeSpan Until { get; set; } = TimeSpan.MaxValue;

        public TaskCompletionSource<ImmutableArray<IPAddress>> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
