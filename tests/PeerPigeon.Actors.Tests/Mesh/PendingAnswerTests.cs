using Akka.Actor;
using Akka.Configuration;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

/// <summary>How a call to an actor completes, and where its caller continues.</summary>
public sealed class PendingAnswerTests : IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("answers", ConfigurationFactory.ParseString("akka.loglevel = OFF"));
    private readonly VirtualTime _time = new();
    private readonly LocalRunQueue _queue;
    private readonly Addressee _actor;
    private bool _isQuick = true;

    public PendingAnswerTests()
    {
        _queue = new(_time);
        _time.Advance(LocalRunQueue.Rush);
        _actor = new(((ExtendedActorSystem)_system).Provider);
    }

    public void Dispose() => _system.Dispose();

    [Fact]
    public async Task First_answer_wins_over_a_later_cancellation()
    {
        using CancellationTokenSource stop = new();
        Task<object> call = AskAsync(stop.Token);

        _actor.Asker.Tell("first");
        _actor.Asker.Tell("second");
        await stop.CancelAsync();

        Assert.Equal("first", await call.WaitAsync(HangGuard));
    }

    [Fact]
    public async Task Cancelled_call_completes_and_its_late_answer_is_ignored()
    {
        using CancellationTokenSource stop = new();
        Task<object> call = AskAsync(stop.Token);

        await stop.CancelAsync();
        _actor.Asker.Tell("late");

        OperationCanceledException ended = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.WaitAsync(HangGuard));
        Assert.Equal(stop.Token, ended.CancellationToken);
    }

    [Fact]
    public Task Caller_continues_on_the_answering_thread_after_all_other_work() => Task.Run(() =>
    {
        Task<object> call = AskAsync(CancellationToken.None);
        bool? wasOver = null;

        _queue.Run(
            asker =>
            {
                asker.Tell("answer");
                _queue.Add(new Work(() => wasOver = call.IsCompleted));
            },
            _actor.Asker);

        Assert.False(wasOver);
        Assert.True(call.IsCompletedSuccessfully);
    });

    [Fact]
    public Task Caller_that_may_block_does_not_hold_up_the_answering_thread() => Task.Run(async () =>
    {
        using ManualResetEventSlim answered = new();
        async Task<bool> CallAndBlockAsync()
        {
            await AskAsync(CancellationToken.None);
            return answered.Wait(HangGuard);
        }

        Task<bool> caller = CallAndBlockAsync();
        _isQuick = false;
        _queue.Run(asker => asker.Tell("answer"), _actor.Asker);
        answered.Set();

        Assert.True(await caller);
    });

    [Fact]
    public void Each_call_has_its_own_sender_reference()
    {
        _ = AskAsync(CancellationToken.None);
        IActorRef first = _actor.Asker;
        _ = AskAsync(CancellationToken.None);

        Assert.Same(first.Path, first.Path);
        Assert.NotEqual(first, _actor.Asker);
    }

    private Task<object> AskAsync(CancellationToken stop) => PendingAnswer.AskAsync(_actor, "question", _queue, () => _isQuick, stop);

    private sealed class Work(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }

    /// <summary>Never replies; the test replies in its place.</summary>
    private sealed class Addressee(IActorRefProvider provider) : MinimalActorRef
    {
        public IActorRef Asker { get; private set; } = ActorRefs.Nobody;

        public override ActorPath Path { get; } = provider.TempPath();

        public override IActorRefProvider Provider => provider;

        protected override void TellInternal(object message, IActorRef sender) => Asker = sender;
    }
}
