using System.Net;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>The relay's limits on connections and bandwidth: per source address, for the network "global", and in total. Thread-safe.</summary>
/// <remarks>
/// A frame waits for its address first, and only then counts against the shared limits, so one address cannot use them up. While a limit is
/// exhausted, connections that send little still pass at once: a transfer or a flood does not delay the messages of others.
/// </remarks>
/// <param name="limitsOwnMachine">Whether the limits per address hold for loopback, where a proxy may bring every client.</param>
internal sealed class RelayLimiter(RelaySettings settings, bool limitsOwnMachine)
{
    private const int LightRate = 32 * 1024;

    // Beyond this debt light connections wait too, or many of them could exceed a limit together.
    private static readonly TimeSpan MaxLightDebt = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Source> _sources = [];
    private readonly Lock _gate = new();
    private TokenBucket _total = Bucket(settings.Rate);
    private TokenBucket _global = Bucket(settings.GlobalRate);
    private int _connections;
    private int _globalConnections;

    /// <summary>Counts a connection until <see cref="Release"/>.</summary>
    /// <param name="address">Its <see cref="AddressKey"/>; null if unknown.</param>
    /// <param name="refusal">Which limit is reached, if the result is null.</param>
    public Lease? TryAcquire(string? address, out string refusal)
    {
        bool isLimited = address is not null && (limitsOwnMachine || !IPAddress.TryParse(address, out IPAddress? ip) || !IPAddress.IsLoopback(ip));
        lock (_gate)
        {
            Source? source = isLimited ? _sources.GetValueOrDefault(address!) ?? new(settings) : null;
            refusal = _connections >= settings.Connections ? $"the relay has {_connections} connections, which is the limit (relay.connections)"
                : source?.Connections >= settings.ConnectionsPerAddress
                    ? $"your address has {source.Connections} relay connections, which is the limit (relay.connections-per-address)"
                    : "";
            if (refusal.Length > 0)
                return null;
            _connections++;
            if (source is not null)
                (_sources[address!] = source).Connections++;
            return new(source);
        }
    }

    /// <summary>Counts a connection against the share of the network "global".</summary>
    public bool TryEnterGlobal(Lease lease)
    {
        lock (_gate)
        {
            lease.IsGlobal = _globalConnections < settings.GlobalConnections;
            _globalConnections += lease.IsGlobal ? 1 : 0;
            return lease.IsGlobal;
        }
    }

    public void Release(Lease lease)
    {
        lock (_gate)
        {
            _connections--;
            _globalConnections -= lease.IsGlobal ? 1 : 0;
            lease.Source?.Connections -= 1;
        }
    }

    /// <summary>Charges a frame to its address. Call <see cref="ChargeShared"/> after the returned wait.</summary>
    public TimeSpan ChargeAddress(Lease lease, int bytes, MonotonicTime now)
    {
        lock (_gate)
        {
            lease.IsLight = lease.LightBudget.TryTake(now, bytes);
            return lease.Source is { } source
                ? WaitOf(lease, source.Bytes.Charge(now, bytes), lease.IsGlobal ? source.GlobalBytes.Charge(now, bytes) : TimeSpan.Zero)
                : TimeSpan.Zero;
        }
    }

    /// <summary>Charges the same frame to the shared limits. It may be forwarded after the returned wait.</summary>
    public TimeSpan ChargeShared(Lease lease, int bytes, MonotonicTime now)
    {
        lock (_gate)
            return WaitOf(lease, _total.Charge(now, bytes), lease.IsGlobal ? _global.Charge(now, bytes) : TimeSpan.Zero);
    }

    /// <summary>Forgets addresses without connections, but not before their debt is repaid: reconnecting must not clear it.</summary>
    /// <returns>Whether any address is still remembered.</returns>
    public bool Sweep(MonotonicTime now)
    {
        lock (_gate)
        {
            foreach ((string address, Source source) in _sources)
            {
                if (source.Connections == 0 && source.Bytes.IsFull(now) && source.GlobalBytes.IsFull(now))
                    _sources.Remove(address);
            }

            return _sources.Count > 0;
        }
    }

    private static TokenBucket Bucket(int rate) => new(rate, burst: Math.Max(rate / 4, 2 * LightRate));

    private static TimeSpan WaitOf(Lease lease, TimeSpan first, TimeSpan second)
    {
        TimeSpan debt = first > second ? first : second;
        return lease.IsLight && debt < MaxLightDebt ? TimeSpan.Zero : debt;
    }

    /// <summary>One connection, as the limiter counts it. Only the limiter uses its members.</summary>
    internal sealed class Lease(Source? source)
    {
        public TokenBucket LightBudget = Bucket(LightRate);

        public Source? Source => source;

        public bool IsGlobal { get; set; }

        public bool IsLight { get; set; }
    }

    /// <summary>All connections of one address.</summary>
    internal sealed class Source(RelaySettings settings)
    {
        public TokenBucket Bytes = Bucket(settings.RatePerAddress);
        public TokenBucket GlobalBytes = Bucket(settings.GlobalRatePerAddress);

        public int Connections { get; set; }
    }
}
