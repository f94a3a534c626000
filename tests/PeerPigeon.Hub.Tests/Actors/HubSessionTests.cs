using Akka.Actor;

namespace PeerPigeon.Hub.Tests;

/// <summary>The synchronization between a socket's reader and the session's actor.</summary>
[Trait("Tier", "Commit")]
public sealed class HubSessionTests
{
    [Fact]
    public void Waiting_reader_is_woken_even_when_handling_races_with_the_wait()
    {
        FakeActor actor = new();
        HubSession session = new(NoSocket.Instance, unhandledLimit: 1);
        session.Attach(actor);
        Task reading = Task.CompletedTask;
        Race.Run(
            30_000,
            _ => reading = session.OnMessageAsync("{}"u8.ToArray(), isBinary: false).AsTask(),
            round =>
            {
                SpinWait.SpinUntil(() => actor.Count > round);
                session.Handled();
            },
            _ => Assert.True(reading.IsCompleted));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(int.MaxValue)]
    public void Waiting_reader_is_woken_when_a_pause_ends(int unhandledLimit)
    {
        HubSession session = new(NoSocket.Instance, unhandledLimit);
        session.Attach(new FakeActor());
        session.Pause();
        Task reading = Task.CompletedTask;
        Race.Run(
            30_000,
            _ => reading = session.OnMessageAsync("{}"u8.ToArray(), isBinary: false).AsTask(),
            _ => session.Resume(),
            _ =>
            {
                session.Handled();
                Assert.True(reading.IsCompleted);
                session.Pause();
            });
    }

    [Fact]
    public void Waiting_reader_is_woken_when_its_session_ends()
    {
        HubSession session = new(NoSocket.Instance, unhandledLimit: 1);
        Task reading = Task.CompletedTask;
        Race.Run(
            30_000,
            _ => reading = session.OnMessageAsync("{}"u8.ToArray(), isBinary: false).AsTask(),
            _ => session.Finish(),
            _ =>
            {
                Assert.True(reading.IsCompleted);
                session = new(NoSocket.Instance, unhandledLimit: 1);
            });
    }

    private sealed class FakeActor : MinimalActorRef
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "postbox";

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => Interlocked.Increment(ref _count);
    }
}
