using PeerPigeon.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.StoredState.Tests;

/// <summary>Offers stored inbox keys the messages that their outbox rows once became.</summary>
internal static class Inbox
{
    public static TopicMessage<Note> MessageOf(Guid row, string topic, NetworkName network) =>
        new(topic, new("again"), default, network) { MessageId = "a repetition", DeduplicationKey = $"outbox/{row}" };

    /// <summary>Asserts that the named consumer skips the messages, and that a consumer with another name runs them.</summary>
    public static async Task AssertHandledOnlyByAsync(Sample sample, string database, string consumer, IEnumerable<TopicMessage<Note>> messages)
    {
        (string Name, bool Runs)[] consumers = [(consumer, false), ("another", true)];
        foreach ((string name, bool runs) in consumers)
        {
            TestMachine machine = sample.AddMachine(name);
            await machine.StartOfflineAsync(services => services
                .AddScoped(_ => Books.Open(sample.PathOf(database)))
                .AddMeshInbox<Books>(options => options.ConsumerName = name));
            MeshInbox<Books> inbox = machine.Services.GetRequiredService<MeshInbox<Books>>();
            await using Books db = Books.Open(sample.PathOf(database));
            foreach (TopicMessage<Note> message in messages)
            {
                bool hasRun = await inbox.HandleAsync(db, message, _ => Task.CompletedTask);
                Assert.True(hasRun == runs, $"consumer '{name}' has {(hasRun ? "run" : "skipped")} {message.DeduplicationKey}");
            }
        }
    }
}
