using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Replication of records to members that join or restart.</summary>
public sealed class DhtReplicatingTests : IDisposable
{
    private readonly DhtBench _bench = new();
    private readonly PeerId[] _members = [.. Enumerable.Range(1, 6).Select(Peer)];

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Record_written_while_alone_is_replicated_to_a_joining_member()
    {
        Assert.Equal(0, _bench.Put("a", "one").Only<DhtProtocol.PutDone>().Owners);

        _bench.Know(_members);
        _bench.Advance(5);
        List<PeerId> told = [];
        _bench.AnswerAll((peer, request) => request switch
        {
            RecordMessage.Digest { Entries: [{ Key: "team:a" }] } digest => new RecordMessage.Lacking(digest.Request, [], [0], []),
            RecordMessage.Store store => Kept(store, peer),
            _ => null,
        });

        Assert.Equal(DhtSettings.Replicas, told.Count);
        RecordMessage Kept(RecordMessage.Store store, PeerId peer)
        {
            told.Add(peer);
            return new RecordMessage.Stored(store.Request, [0], [], []);
        }
    }

    [Fact]
    public void Records_are_replicated_again_only_to_the_member_that_restarted()
    {
        PeerId[] owners = _members[..DhtSettings.Replicas];
        _bench.Know(owners);
        _bench.Put("a", "one");
        List<PeerId> told = [];
        RecordMessage? Answer(PeerId peer, RecordMessage request)
        {
            if (request is RecordMessage.Digest)
                told.Add(peer);
            return request switch
            {
                RecordMessage.Find find => new RecordMessage.Found(find.Request, default, []),
                RecordMessage.Store store => new RecordMessage.Stored(store.Request, [0], [], []),
                RecordMessage.Digest digest => new RecordMessage.Lacking(digest.Request, [0], [], []),
                _ => null,
            };
        }

        Pass(seconds: 20);
        Assert.Empty(told);

        _bench.Know(incarnation: 2, owners);
        Pass(seconds: 20);

        Assert.Equal([owners[0]], told);
        void Pass(int seconds)
        {
            for (_bench.AnswerAll(Answer); seconds > 0; seconds--)
            {
                _bench.Advance(1);
                _bench.AnswerAll(Answer);
            }
        }
    }

    [Fact]
    public void Nearby_members_are_notified_of_possible_record_loss_after_a_fault()
    {
        _bench.Actors.Time.AllowException<InvalidOperationException>();
        _bench.Know(_members);

        _bench.Actors.Tell(_bench.Dht, new ActorClock.Due(() => throw new InvalidOperationException("planted")));
        _bench.Actors.Tell(_bench.Dht, DhtBench.Changed(incarnation: 1, _members));

        IReadOnlyList<(PeerId To, RecordMessage Message)> told = _bench.Requests();
        Assert.All(told, message => Assert.Empty(Assert.IsType<RecordMessage.Digest>(message.Message).Entries));
        Assert.Equal(_members.Order(), told.Select(message => message.To).Order());
    }
}
