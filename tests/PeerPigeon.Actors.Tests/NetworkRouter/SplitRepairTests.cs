using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A member on the only path between two groups stops, and its successor can connect them again.</summary>
public sealed class SplitRepairTests
{
    // Each member of a group this large has all the links that it seeks, so the groups keep the single link that merges them.
    private const int GroupSize = 4;

    // The links are random, and in most runs older members connect the groups first. In the last two, the member beside the gap has no free slot.
    public static TheoryData<ulong> AllSeeds => [.. Enumerable.Range(1, 20).Select(seed => (ulong)seed), 67, 182];

    [Theory, MemberData(nameof(AllSeeds))]
    public void Last_broadcasts_reach_every_older_member(ulong seed)
    {
        using Groups groups = new(seed);
        groups.Broadcast("before");
        groups.Bridge.Leave();
        groups.Broadcast("one", "two");

        Member newcomer = groups.Add();
        groups.Settle();

        Assert.All(groups.Receivers, member => Assert.Equal(["before", "one", "two"], member.Received.Order()));
        Assert.All(groups.Receivers, member => Assert.Equal(0, member.Missed));
        Assert.Equal(0, newcomer.Missed);
    }

    [Theory, MemberData(nameof(AllSeeds))]
    public void Gap_in_continuing_broadcasts_is_filled_after_a_kill(ulong seed)
    {
        string[] texts = [.. Enumerable.Range(0, 60).Select(number => $"{number:00}")];
        using Groups groups = new(seed);
        groups.Broadcast(texts[..2]);
        groups.Bridge.Crash();
        groups.Broadcast(texts[2..4]);

        groups.Add();
        groups.Add();
        groups.Broadcast(texts[4..]);
        groups.Settle();

        Assert.All(groups.Receivers, member => Assert.Equal(texts, member.Received.Order()));
    }

    private sealed class Member
    {
        public Member(TestPeer peer)
        {
            Peer = peer;
            peer.Mesh.MessageReceived += (_, message) => Received.Add(message.GetContent<string>()!);
            peer.Mesh.MessagesMissed += (_, missed) => Missed += missed.Count;
            peer.Mesh.PeerConnected += (_, link) => Neighbours.Add(link.PeerId);
            peer.Mesh.PeerDisconnected += (_, link) => Neighbours.Remove(link.PeerId);
        }

        public TestPeer Peer { get; }

        public List<string> Received { get; } = [];

        public long Missed { get; private set; }

        public HashSet<PeerId> Neighbours { get; } = [];
    }

    private sealed class Groups : IDisposable
    {
        private readonly TestWorld _world;

        public Groups(ulong seed)
        {
            _world = new(seed);
            Member[] left = [.. Enumerable.Range(0, GroupSize).Select(_ => Add())];
            Member[] right = [.. Enumerable.Range(0, GroupSize).Select(_ => Add())];
            ForEachPair(_world.Links.ForbidLink);
            Settle();
            ForEachPair(_world.Links.AllowLink);
            _world.WaitUntil(() => left.Any(IsBridge));
            Settle();

            Bridge = left.First(IsBridge).Peer;
            Origin = left.First(member => member.Peer != Bridge).Peer;
            Receivers = [.. left.Concat(right).Where(member => member.Peer != Bridge && member.Peer != Origin)];

            bool IsBridge(Member member) => right.Any(other => member.Neighbours.Contains(other.Peer.Id));

            void ForEachPair(Action<PeerId, PeerId> change)
            {
                foreach (Member one in left)
                    Array.ForEach(right, other => change(one.Peer.Id, other.Peer.Id));
            }
        }

        public TestPeer Bridge { get; }

        public TestPeer Origin { get; }

        public Member[] Receivers { get; }

        public Member Add() => new(_world.AddPeer("team"));

        public void Broadcast(params string[] texts)
        {
            foreach (string text in texts)
            {
                _world.Run(() => Origin.Mesh.SendMessageAsync(text));
                _world.Advance(TimeSpan.FromSeconds(0.25));
            }
        }

        public void Settle() => _world.Advance(TimeSpan.FromMinutes(1));

        public void Dispose() => _world.Dispose();
    }
}
