using System.Collections.Immutable;
using System.Net;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using Xunit.Abstractions;

namespace PeerPigeon.Actors.Tests.Lan;

/// <summary>The mDNS traffic of a LAN whose machines have a second interface, as with Docker. Only discovery runs, to keep the test quick.</summary>
[Trait("Category", "Long")]
public sealed class LanTrafficTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    // The same budget for each member holds at both sizes. A response has 226 bytes, and the margin is for queries that cross or are lost.
    [Theory]
    [InlineData("idle", 1.5, 300), InlineData("idle with loss", 3, 750), InlineData("newcomer", 3, 750), InlineData("common start", 4, 1_000)]
    public void Traffic_grows_no_faster_than_the_members(string situation, double datagramsEach, int bytesEach)
    {
        foreach (int members in (int[])[10, 100])
        {
            List<int> sent = Measure(situation, members);

            Assert.InRange(sent.Count, 0, members * datagramsEach);
            Assert.InRange(sent.Sum(), 0, members * bytesEach);
        }
    }

    // The sizes of the datagrams of one minute.
    private List<int> Measure(string situation, int members)
    {
        Segment lan = new() { Loss = 1 };
        bool isCommonStart = situation == "common start";
        for (var i = 0; i < members; i++)
        {
            lan.Add();
            if (!isCommonStart)
                lan.Time.Advance(Minute / members);      // each gets its own schedule, as on machines that started on different days
        }

        lan.Time.Advance(isCommonStart ? TimeSpan.Zero : Minute);
        lan.Loss = situation == "idle with loss" ? 0.1 : 0;
        if (!isCommonStart)
        {
            lan.Time.Advance(1.5 * Minute);
            lan.Sent.Clear();
        }

        if (situation == "newcomer")
            lan.Add();
        lan.Time.Advance(Minute);

        output.WriteLine($"{situation}, {members} members: {lan.Sent.Count} datagrams, {lan.Sent.Sum()} bytes");
        if (lan.Loss == 0)
            Assert.All(lan.Members, member => Assert.Equal(lan.Members.Count - 1, member.Found.Count));
        return lan.Sent;
    }

    private sealed class Segment
    {
        public VirtualTime Time { get; } = new();

        public Random Random { get; } = new((int)Seeds.Of(1));

        public double Loss { get; set; }

        public List<Member> Members { get; } = [];

        public List<int> Sent { get; } = [];

        public void Add() => Members.Add(new(this, new([10, 0, 0, (byte)(Members.Count + 1)])));

        public ITimer After(TimeSpan delay, Action then) => Time.CreateTimer(_ => then(), null, delay, Timeout.InfiniteTimeSpan);
    }

    private sealed class Member : ILanEndpoint, IActorClock
    {
        private static readonly LanKey Key = LanKey.Of(NetworkName.Parse("chain"), ciphers: null, secret: null);

        private readonly Dictionary<object, ITimer> _timers = [];
        private readonly Segment _lan;
        private readonly LanInterface _cable;
        private readonly LanDiscovery _discovery;

        public Member(Segment lan, IPAddress address)
        {
            (_lan, _cable) = (lan, new("eth0", [(address, 24)]));
            _discovery = new(this, () => new(Key, rank: 0, Port, lan.Random), this, lan.Random);
            _discovery.OnInterfaces([_cable, new("docker0", [(IPAddress.Parse("172.17.0.1"), 16)]) { IsVirtual = true }]);
        }

        public SortedSet<ulong> Found { get; } = [];

        public int Port => 4100;

        public MonotonicTime Now => MonotonicTime.Start + _lan.Time.GetElapsedTime(0);

        public DateTimeOffset UtcNow => throw new NotSupportedException("LAN discovery must not depend on the date");

        public void Send(LanInterface nic, ReadOnlyMemory<byte> datagram, IPEndPoint? to = null)
        {
            if (nic != _cable)
                return;
            _lan.Sent.Add(datagram.Length);
            _lan.After(TimeSpan.FromMilliseconds(1), () =>
            {
                foreach (Member other in _lan.Members.Where(other => other == this || _lan.Random.NextDouble() >= _lan.Loss))
                    other.Receive(new(nic.Addresses[0].Address, 5353), datagram.ToArray());
            });
        }

        public void Once(object key, TimeSpan delay, Action then)
        {
            Cancel(key);
            _timers[key] = _lan.After(delay, () =>
            {
                _timers.Remove(key);
                then();
            });
        }

        public bool IsRunning(object key) => _timers.ContainsKey(key);

        public void Cancel(object key)
        {
            if (_timers.Remove(key, out ITimer? timer))
                timer.Dispose();
        }

        public void Every(object key, TimeSpan interval, Action then) => throw new NotSupportedException();

        public void Next(Action then) => throw new NotSupportedException();

        public Task<LanConnection> ConnectAsync(ImmutableArray<IPEndPoint> addresses, CancellationToken stop) => throw new NotSupportedException();

        public void Refresh()
        {
        }

        public void Dispose()
        {
        }

        private void Receive(IPEndPoint from, byte[] bytes) =>
            Found.UnionWith(_discovery.OnDatagram(new(_cable, from, bytes)).Select(advertisement => advertisement.Instance.Name));
    }
}
