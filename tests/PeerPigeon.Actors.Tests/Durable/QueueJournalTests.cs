using System.Buffers;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

public sealed class QueueJournalTests
{
    [Fact]
    public void Change_of_a_body_does_not_take_the_head_out_of_an_earlier_commit()
    {
        ManualClock clock = new();
        RecordingStorage storage = new();
        QueueJournal journal = new(storage, NetworkName.Global, new ScopedClock(clock), ActorRefs.Nobody);
        Numbered segment = new(1);
        QueueRow[] storedAtCallback = [];
        using (journal.Defer())
        {
            journal.Save(segment);
            journal.AfterCommit(() => storedAtCallback = [.. storage.Written]);
            journal.Add(new Numbered(2), new byte[4 << 20], onRefused: null);
            journal.BeginMessages();
            journal.SaveWithBody(segment, _ => [7], addedBytes: 0, onRefused: null);
        }

        clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal([7], Assert.Single(storedAtCallback, row => row.Number == 1).Body);
    }

    private sealed record Numbered(long Row) : IJournaled
    {
        public RowKind Kind => RowKind.Segment;

        public void Write(ArrayBufferWriter<byte> output) => output.WriteNumber(Row);
    }

    private sealed class RecordingStorage : IQueueStorage
    {
        public List<QueueRow> Written { get; } = [];

        public IQueueArchive Archive => throw new NotSupportedException();

        public ValueTask<IReadOnlyList<QueueRow>> LoadQueueAsync(NetworkName network) => throw new NotSupportedException();

        public byte[]? ReadQueueHead(NetworkName network, long number) => throw new NotSupportedException();

        public byte[]? ReadQueueBody(NetworkName network, long number) => throw new NotSupportedException();

        public ValueTask<string?> WriteQueueAsync(
            NetworkName network, IReadOnlyList<QueueRow> changes, bool mayUseReserve, IReadOnlyList<ArchiveBlock>? blocks = null)
        {
            Written.AddRange(changes);
            return default;
        }
    }
}
