using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Who is told what it should hold, as members come and begin anew.</summary>
public sealed class DhtReplicatingTests : IDisposable
{
    private readonly DhtBench _bench = new();
    private readonly PeerId[] _members = [.. Enumerable.Range(1, 6).Select(Peer)];

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void What_was_written_alone_goes_to_whoever_comes()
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
    public void Who_begins_anew_is_told_again_what_it_should_hold_and_nobody_else_is()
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
    public void After_a_fault_those_around_are_told_that_what_was_held_may_be_lost()
    {
        _bench.Know(_members);

        _bench.Actors.Tell(_bench.Dht, new ActorClock.Due(() => throw new InvalidOperationException("planted")));
        _bench.Actors.Tell(_bench.Dht, DhtBench.Changed(incarnation: 1, _members));

        IReadOnlyList<(PeerId To, RecordMessage Message)> told = _bench.Requests();
        Assert.All(told, message => Assert.Empty(Assert.IsType<RecordMessage.Digest>(message.Message).Entries));
        Assert.Equal(_members.Order(), told.Select(message => message.To).Order());
    }
}
