using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>What an outbox and an inbox in the application's database need from the mesh.</summary>
public sealed class DurableMetadataTests : DurableSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Key_and_creation_time_survive_a_dead_letter_and_its_retry(bool isWork)
    {
        List<TopicMessage<int>> received = [];
        Edge.Mesh.Handle<int, bool>("work", (_, message, _) =>
        {
            received.Add(message);
            if (received.Count == 1)
                message.Handle.Set(new(DeclineKind.DeadLetter, "too old"));
            return Task.FromResult(true);
        });
        EnqueuedMessage sent = Enqueue(1, to: isWork ? To.Any : null, options: new() { DeduplicationKey = "till/1" });
        Pass(30);
        QueuedMessage dead = Describe(sent);

        World.Run(() => Office.Mesh.Queue.RetryAsync(sent.MessageId));
        AwaitReceipt(sent);

        Assert.Equal((QueueState.Dead, "too old"), (dead.State, dead.Reason));
        Assert.Equal([("till/1", dead.EnqueuedAt), ("till/1", dead.EnqueuedAt)], received.Select(one => (one.DeduplicationKey, one.CreatedAt)));
    }

    [Fact]
    public void Creation_time_of_an_outbox_arrives_and_is_not_a_header()
    {
        List<TopicMessage<int>> received = Subscribe<int>(Edge, "work");
        DateTimeOffset saved = new(2020, 2, 3, 4, 5, 6, TimeSpan.Zero);

        AwaitReceipt(Enqueue(1, options: new() { CreatedAt = saved }));

        Assert.Equal([(saved, 0)], received.Select(message => (message.CreatedAt, message.Headers.Count)));
    }

    [Theory]
    [InlineData("soon")]
    [InlineData("-1")]
    [InlineData("9223372036854775807")]
    public void Malformed_creation_time_is_ignored(string text) =>
        Assert.Null(MessageMetadata.CreationOf(new("work", default) { Headers = MessageHeaders.None.Add("peerpigeon-created-at", text) }));

    [Fact]
    public void Option_that_does_not_fit_beside_the_headers_fails_the_call()
    {
        CallOptions full = new() { Headers = MessageHeaders.None.Add("a", new string('x', MessageHeaders.MaxBytes - 1)) };

        Fails(MeshErrors.TooLarge, () => Enqueue(1, options: full with { DeduplicationKey = "sale-1" }));
        Fails(MeshErrors.TooLarge, () => Enqueue(1, options: full with { WorkTimeout = TimeSpan.FromMinutes(1) }));
        Fails(MeshErrors.TooLarge, () => Enqueue(1, options: full with { NotBefore = World.Time.GetUtcNow().AddMinutes(1) }));
        Assert.Empty(UsageOf(Office).Outgoing);
    }

    [Fact]
    public void Message_that_was_saved_for_another_network_is_refused()
    {
        MeshException error = Assert.Throws<MeshException>(() => Enqueue(1, to: To.Any, options: new() { Network = NetworkName.Parse("other") }));

        Assert.Equal(MeshErrors.NetworkChanged, error.Code);
        Assert.Empty(UsageOf(Office).Outgoing);
    }
}
