using System.Collections;
using Akka.Actor;
using Akka.TestKit;

namespace PeerPigeon.TestKit;

// Each member hides the Akka.TestKit member with the same signature, and does the same in virtual time.
// The kit and the probe have different base classes, so the build compiles this file for both: see GenerateProbeMembers in the project file.
#pragma warning disable CS1591
public partial class DeterministicTestKit
{
    private readonly TestClock _clock;
    private readonly TestInbox _inbox;

    public new T ExpectMsg<T>(TimeSpan? duration = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg<T>(_inbox.Await(Show.Type<T>(), duration, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsg<T>(T message, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg(message, _inbox.Await(Show.One(message), timeout, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsg<T>(Predicate<T> isMessage, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg(isMessage, _inbox.Await(Show.Type<T>(), timeout, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsg<T>(Action<T> assert, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg(assert, _inbox.Await(Show.Type<T>(), timeout, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsg<T>(
        Func<T, IActorRef, bool> isMessageAndSender, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg(isMessageAndSender, _inbox.Await(Show.Type<T>(), timeout, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsg<T>(
        Action<T, IActorRef> assertMessageAndSender, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg(assertMessageAndSender, _inbox.Await(Show.Type<T>(), timeout, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsg<T>(
        T expected, Func<T, T, bool> comparer, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg(expected, comparer, _inbox.Await(Show.One(expected), timeout, hint, cancellationToken), hint, cancellationToken);

    public new ValueTask<T> ExpectMsgAsync<T>(TimeSpan? duration = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsg<T>(duration, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgAsync<T>(
        T message, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsg<T>(message, timeout, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgAsync<T>(
        Predicate<T> isMessage, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsg<T>(isMessage, timeout, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgAsync<T>(
        Action<T> assert, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsg<T>(assert, timeout, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgAsync<T>(
        Func<T, IActorRef, bool> isMessageAndSender, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsg<T>(isMessageAndSender, timeout, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgAsync<T>(
        Action<T, IActorRef> assertMessageAndSender, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsg<T>(assertMessageAndSender, timeout, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgAsync<T>(
        T expected, Func<T, T, bool> comparer, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsg<T>(expected, comparer, timeout, hint, cancellationToken));

    public new T ExpectMsgFrom<T>(IActorRef sender, TimeSpan? duration = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsgFrom<T>(sender, _inbox.Await(Show.Type<T>(), duration, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsgFrom<T>(
        IActorRef sender, T message, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsgFrom(sender, message, _inbox.Await(Show.One(message), timeout, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsgFrom<T>(
        IActorRef sender, Predicate<T> isMessage, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsgFrom(sender, isMessage, _inbox.Await(Show.Type<T>(), timeout, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsgFrom<T>(
        Predicate<IActorRef> isSender, Predicate<T> isMessage, TimeSpan? timeout = null, string? hint = null,
        CancellationToken cancellationToken = default) =>
        base.ExpectMsgFrom(isSender, isMessage, _inbox.Await(Show.Type<T>(), timeout, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsgFrom<T>(
        IActorRef sender, Action<T> assertMessage, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsgFrom(sender, assertMessage, _inbox.Await(Show.Type<T>(), timeout, hint, cancellationToken), hint, cancellationToken);

    public new T ExpectMsgFrom<T>(
        Action<IActorRef> assertSender, Action<T> assertMessage, TimeSpan? timeout = null, string? hint = null,
        CancellationToken cancellationToken = default) =>
        base.ExpectMsgFrom(assertSender, assertMessage, _inbox.Await(Show.Type<T>(), timeout, hint, cancellationToken), hint, cancellationToken);

    public new ValueTask<T> ExpectMsgFromAsync<T>(
        IActorRef sender, TimeSpan? duration = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsgFrom<T>(sender, duration, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgFromAsync<T>(
        IActorRef sender, T message, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsgFrom<T>(sender, message, timeout, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgFromAsync<T>(
        IActorRef sender, Predicate<T> isMessage, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsgFrom<T>(sender, isMessage, timeout, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgFromAsync<T>(
        Predicate<IActorRef> isSender, Predicate<T> isMessage, TimeSpan? timeout = null, string? hint = null,
        CancellationToken cancellationToken = default) =>
        new(ExpectMsgFrom<T>(isSender, isMessage, timeout, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgFromAsync<T>(
        IActorRef sender, Action<T> assertMessage, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectMsgFrom<T>(sender, assertMessage, timeout, hint, cancellationToken));

    public new ValueTask<T> ExpectMsgFromAsync<T>(
        Action<IActorRef> assertSender, Action<T> assertMessage, TimeSpan? timeout = null, string? hint = null,
        CancellationToken cancellationToken = default) =>
        new(ExpectMsgFrom<T>(assertSender, assertMessage, timeout, hint, cancellationToken));

    public new Terminated ExpectTerminated(
        IActorRef target, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectTerminated(target, _inbox.Await($"the termination of {target}", timeout, hint, cancellationToken), hint, cancellationToken);

    public new ValueTask<Terminated> ExpectTerminatedAsync(
        IActorRef target, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        new(ExpectTerminated(target, timeout, hint, cancellationToken));

    public new T ExpectMsgAnyOf<T>(IEnumerable<T> messages, CancellationToken cancellationToken = default)
    {
        _inbox.Await($"any of {Show.List(messages)}", timeout: null, hint: null, cancellationToken);
        return base.ExpectMsgAnyOf(messages, cancellationToken);
    }

    public new ValueTask<T> ExpectMsgAnyOfAsync<T>(IEnumerable<T> messages, CancellationToken cancellationToken = default) =>
        new(ExpectMsgAnyOf<T>(messages, cancellationToken));

    public new void ExpectNoMsg(CancellationToken cancellationToken = default) => _inbox.Nothing(NoMessageRemainingOrDefault, cancellationToken);
    public new void ExpectNoMsg(TimeSpan duration, CancellationToken cancellationToken = default) =>
        _inbox.Nothing(Dilated(duration), cancellationToken);
    public new void ExpectNoMsg(int milliseconds, CancellationToken cancellationToken = default) =>
        _inbox.Nothing(Dilated(TimeSpan.FromMilliseconds(milliseconds)), cancellationToken);

    public new ValueTask ExpectNoMsgAsync(CancellationToken cancellationToken = default)
    {
        _inbox.Nothing(NoMessageRemainingOrDefault, cancellationToken);
        return ValueTask.CompletedTask;
    }

    public new ValueTask ExpectNoMsgAsync(TimeSpan duration, CancellationToken cancellationToken = default)
    {
        _inbox.Nothing(Dilated(duration), cancellationToken);
        return ValueTask.CompletedTask;
    }

    public new ValueTask ExpectNoMsgAsync(int milliseconds, CancellationToken cancellationToken = default)
    {
        _inbox.Nothing(Dilated(TimeSpan.FromMilliseconds(milliseconds)), cancellationToken);
        return ValueTask.CompletedTask;
    }

    public new object? ReceiveOne(TimeSpan? max = null, CancellationToken cancellationToken = default) =>
        _inbox.Take(max, cancellationToken)?.Message;
    public new ValueTask<object?> ReceiveOneAsync(TimeSpan? max = null, CancellationToken cancellationToken = default) =>
        new(_inbox.Take(max, cancellationToken)?.Message);

    public new bool TryReceiveOne(out MessageEnvelope envelope, TimeSpan? max = null, CancellationToken cancellationToken = default)
    {
        _inbox.Arrival(max, cancellationToken);
        return base.TryReceiveOne(out envelope, TimeSpan.Zero, cancellationToken);
    }

    public new ValueTask<(bool success, MessageEnvelope envelope)> TryReceiveOneAsync(TimeSpan? max, CancellationToken cancellationToken = default)
    {
        _inbox.Arrival(max, cancellationToken);
        return base.TryReceiveOneAsync(TimeSpan.Zero, cancellationToken);
    }

    public new object? PeekOne(TimeSpan? max = null, CancellationToken cancellationToken = default)
    {
        _inbox.Arrival(max, cancellationToken);
        return base.PeekOne(TimeSpan.Zero, cancellationToken);
    }

    public new object? PeekOne(CancellationToken cancellationToken)
    {
        _inbox.Arrival(Timeout.InfiniteTimeSpan, cancellationToken);
        return base.PeekOne(TimeSpan.Zero, cancellationToken);
    }

    public new ValueTask<object?> PeekOneAsync(TimeSpan? max = null, CancellationToken cancellationToken = default) =>
        new(PeekOne(max, cancellationToken));

    public new ValueTask<object?> PeekOneAsync(CancellationToken cancellationToken) =>
        new(PeekOne(cancellationToken));

    public new bool TryPeekOne(out MessageEnvelope envelope, TimeSpan? max, CancellationToken cancellationToken)
    {
        _inbox.Arrival(max, cancellationToken);
        return base.TryPeekOne(out envelope, TimeSpan.Zero, cancellationToken);
    }

    public new ValueTask<(bool success, MessageEnvelope envelope)> TryPeekOneAsync(TimeSpan? max, CancellationToken cancellationToken)
    {
        _inbox.Arrival(max, cancellationToken);
        return base.TryPeekOneAsync(TimeSpan.Zero, cancellationToken);
    }

    public new IReadOnlyCollection<object> ReceiveN(int numberOfMessages, CancellationToken cancellationToken = default) =>
        _inbox.Several(numberOfMessages, RemainingOrDefault, cancellationToken);
    public new IAsyncEnumerable<object> ReceiveNAsync(int numberOfMessages, CancellationToken cancellationToken = default) =>
        Completed.Each(() => _inbox.Several(numberOfMessages, RemainingOrDefault, cancellationToken));
    public new IReadOnlyCollection<object> ReceiveN(int numberOfMessages, TimeSpan max, CancellationToken cancellationToken = default) =>
        _inbox.Several(numberOfMessages, Dilated(max), cancellationToken);
    public new IAsyncEnumerable<object> ReceiveNAsync(int numberOfMessages, TimeSpan max, CancellationToken cancellationToken = default) =>
        Completed.Each(() => _inbox.Several(numberOfMessages, Dilated(max), cancellationToken));

    public new IReadOnlyCollection<T> ExpectMsgAllOf<T>(params T[] messages) => _inbox.All(messages, RemainingOrDefault, CancellationToken.None);
    public new IReadOnlyCollection<T> ExpectMsgAllOf<T>(IReadOnlyCollection<T> messages, CancellationToken cancellationToken = default) =>
        _inbox.All(messages, RemainingOrDefault, cancellationToken);
    public new IAsyncEnumerable<T> ExpectMsgAllOfAsync<T>(IReadOnlyCollection<T> messages, CancellationToken cancellationToken = default) =>
        Completed.Each(() => _inbox.All(messages, RemainingOrDefault, cancellationToken));
    public new IReadOnlyCollection<object> ExpectMsgAllOfMatchingPredicates(params PredicateInfo[] predicates) =>
        _inbox.All(predicates, RemainingOrDefault, CancellationToken.None);
    public new IReadOnlyCollection<object> ExpectMsgAllOfMatchingPredicates(
        IReadOnlyCollection<PredicateInfo> predicates, CancellationToken cancellationToken) =>
        _inbox.All(predicates, RemainingOrDefault, cancellationToken);
    public new IAsyncEnumerable<object> ExpectMsgAllOfMatchingPredicatesAsync(
        IReadOnlyCollection<PredicateInfo> predicates, CancellationToken cancellationToken = default) =>
        Completed.Each(() => _inbox.All(predicates, RemainingOrDefault, cancellationToken));
    public new IReadOnlyCollection<T> ExpectMsgAllOf<T>(TimeSpan max, params T[] messages) =>
        _inbox.All(messages, Dilated(max), CancellationToken.None);
    public new IReadOnlyCollection<T> ExpectMsgAllOf<T>(
        TimeSpan max, IReadOnlyCollection<T> messages, CancellationToken cancellationToken = default) =>
        _inbox.All(messages, Dilated(max), cancellationToken);
    public new IAsyncEnumerable<T> ExpectMsgAllOfAsync<T>(
        TimeSpan max, IReadOnlyCollection<T> messages, CancellationToken cancellationToken = default) =>
        Completed.Each(() => _inbox.All(messages, Dilated(max), cancellationToken));
    public new IReadOnlyCollection<object> ExpectMsgAllOfMatchingPredicates(TimeSpan max, params PredicateInfo[] predicates) =>
        _inbox.All(predicates, Dilated(max), CancellationToken.None);
    public new IReadOnlyCollection<object> ExpectMsgAllOfMatchingPredicates(
        TimeSpan max, IReadOnlyCollection<PredicateInfo> predicates, CancellationToken cancellationToken) =>
        _inbox.All(predicates, Dilated(max), cancellationToken);
    public new IAsyncEnumerable<object> ExpectMsgAllOfMatchingPredicatesAsync(
        TimeSpan max, IReadOnlyCollection<PredicateInfo> predicates, CancellationToken cancellationToken = default) =>
        Completed.Each(() => _inbox.All(predicates, Dilated(max), cancellationToken));

    public new object FishForMessage(
        Predicate<object> isMessage, TimeSpan? max = null, string hint = "", CancellationToken cancellationToken = default) =>
        _inbox.Fish(isMessage, dropped: null, max, hint, cancellationToken);
    public new T FishForMessage<T>(Predicate<T> isMessage, TimeSpan? max = null, string hint = "", CancellationToken cancellationToken = default) =>
        _inbox.Fish(isMessage, dropped: null, max, hint, cancellationToken);
    public new T FishForMessage<T>(
        Predicate<T> isMessage, ArrayList? allMessages, TimeSpan? max = null, string hint = "", CancellationToken cancellationToken = default) =>
        _inbox.Fish(isMessage, allMessages, max, hint, cancellationToken);
    public new ValueTask<object> FishForMessageAsync(
        Predicate<object> isMessage, TimeSpan? max = null, string hint = "", CancellationToken cancellationToken = default) =>
        new(_inbox.Fish(isMessage, dropped: null, max, hint, cancellationToken));
    public new ValueTask<T> FishForMessageAsync<T>(
        Predicate<T> isMessage, TimeSpan? max = null, string hint = "", CancellationToken cancellationToken = default) =>
        new(_inbox.Fish(isMessage, dropped: null, max, hint, cancellationToken));
    public new ValueTask<T> FishForMessageAsync<T>(
        Predicate<T> isMessage, ArrayList? allMessages, TimeSpan? max = null, string hint = "", CancellationToken cancellationToken = default) =>
        new(_inbox.Fish(isMessage, allMessages, max, hint, cancellationToken));

    public new Task FishUntilMessageAsync<T>(TimeSpan? max = null, CancellationToken cancellationToken = default)
    {
        _inbox.Without<T>(max, cancellationToken);
        return Task.CompletedTask;
    }

    public new Task<ArrayList> WaitForRadioSilenceAsync(
        TimeSpan? max = null, uint? maxMessages = null, CancellationToken cancellationToken = default) =>
        Task.FromResult(_inbox.Silence(max, maxMessages, cancellationToken));

    public new IReadOnlyList<T> ReceiveWhile<T>(
        TimeSpan? max, Func<object, T?> filter, int msgs = int.MaxValue, CancellationToken cancellationToken = default) =>
        _inbox.While(filter, max, idle: null, msgs, cancellationToken);
    public new IReadOnlyList<T> ReceiveWhile<T>(
        TimeSpan? max, TimeSpan? idle, Func<object, T?> filter, int msgs = int.MaxValue, CancellationToken cancellationToken = default) =>
        _inbox.While(filter, max, idle, msgs, cancellationToken);
    public new IReadOnlyList<T> ReceiveWhile<T>(
        Func<object, T?> filter, TimeSpan? max = null, TimeSpan? idle = null, int msgs = int.MaxValue,
        CancellationToken cancellationToken = default) =>
        _inbox.While(filter, max, idle, msgs, cancellationToken);
    public new IReadOnlyList<T> ReceiveWhile<T>(
        Predicate<T> shouldContinue, TimeSpan? max = null, TimeSpan? idle = null, int msgs = int.MaxValue, bool shouldIgnoreOtherMessageTypes = true,
        CancellationToken cancellationToken = default) =>
        _inbox.While(shouldContinue, max, idle, msgs, shouldIgnoreOtherMessageTypes, cancellationToken);
    public new IAsyncEnumerable<T> ReceiveWhileAsync<T>(
        TimeSpan? max, Func<object, T?> filter, int msgs = int.MaxValue, CancellationToken cancellationToken = default) =>
        Completed.Each(() => _inbox.While(filter, max, idle: null, msgs, cancellationToken));
    public new IAsyncEnumerable<T> ReceiveWhileAsync<T>(
        TimeSpan? max, TimeSpan? idle, Func<object, T?> filter, int msgs = int.MaxValue, CancellationToken cancellationToken = default) =>
        Completed.Each(() => _inbox.While(filter, max, idle, msgs, cancellationToken));
    public new IAsyncEnumerable<T> ReceiveWhileAsync<T>(
        Func<object, T?> filter, TimeSpan? max = null, TimeSpan? idle = null, int msgs = int.MaxValue,
        CancellationToken cancellationToken = default) =>
        Completed.Each(() => _inbox.While(filter, max, idle, msgs, cancellationToken));
    public new IAsyncEnumerable<T> ReceiveWhileAsync<T>(
        Predicate<T> shouldContinue, TimeSpan? max = null, TimeSpan? idle = null, int msgs = int.MaxValue, bool shouldIgnoreOtherMessageTypes = true,
        CancellationToken cancellationToken = default) =>
        Completed.Each(() => _inbox.While(shouldContinue, max, idle, msgs, shouldIgnoreOtherMessageTypes, cancellationToken));

    public new void AwaitAssert(
        Action assertion, TimeSpan? duration = null, TimeSpan? interval = null, CancellationToken cancellationToken = default) =>
        _clock.Assertion(assertion, duration, cancellationToken);

    public new Task AwaitAssertAsync(
        Action assertion, TimeSpan? duration = null, TimeSpan? interval = null, CancellationToken cancellationToken = default)
    {
        _clock.Assertion(assertion, duration, cancellationToken);
        return Task.CompletedTask;
    }

    public new Task AwaitAssertAsync(
        Func<Task> assertion, TimeSpan? duration = null, TimeSpan? interval = null, CancellationToken cancellationToken = default) =>
        _clock.AssertionAsync(assertion, duration, cancellationToken);

    public new void AwaitCondition(Func<bool> conditionIsFulfilled, CancellationToken cancellationToken = default) =>
        _clock.Condition(conditionIsFulfilled, null, null, cancellationToken);
    public new void AwaitCondition(Func<bool> conditionIsFulfilled, TimeSpan? max, CancellationToken cancellationToken = default) =>
        _clock.Condition(conditionIsFulfilled, max, null, cancellationToken);
    public new void AwaitCondition(Func<bool> conditionIsFulfilled, TimeSpan? max, string? message, CancellationToken cancellationToken = default) =>
        _clock.Condition(conditionIsFulfilled, max, message, cancellationToken);
    public new void AwaitCondition(
        Func<bool> conditionIsFulfilled, TimeSpan? max, TimeSpan? interval, string? message = null, CancellationToken cancellationToken = default) =>
        _clock.Condition(conditionIsFulfilled, max, message, cancellationToken);
    public new Task AwaitConditionAsync(Func<Task<bool>> conditionIsFulfilled, CancellationToken cancellationToken = default) =>
        _clock.ConditionAsync(conditionIsFulfilled, null, null, cancellationToken);

    public new Task AwaitConditionAsync(Func<bool> conditionIsFulfilled, CancellationToken cancellationToken = default)
    {
        _clock.Condition(conditionIsFulfilled, null, null, cancellationToken);
        return Task.CompletedTask;
    }

    public new Task AwaitConditionAsync(Func<Task<bool>> conditionIsFulfilled, TimeSpan? max, CancellationToken cancellationToken = default) =>
        _clock.ConditionAsync(conditionIsFulfilled, max, null, cancellationToken);
    public new Task AwaitConditionAsync(
        Func<Task<bool>> conditionIsFulfilled, TimeSpan? max, string? message, CancellationToken cancellationToken = default) =>
        _clock.ConditionAsync(conditionIsFulfilled, max, message, cancellationToken);

    public new Task AwaitConditionAsync(
        Func<bool> conditionIsFulfilled, TimeSpan? max, string? message, CancellationToken cancellationToken = default)
    {
        _clock.Condition(conditionIsFulfilled, max, message, cancellationToken);
        return Task.CompletedTask;
    }

    public new Task AwaitConditionAsync(
        Func<Task<bool>> conditionIsFulfilled, TimeSpan? max, TimeSpan? interval, string? message = null,
        CancellationToken cancellationToken = default) =>
        _clock.ConditionAsync(conditionIsFulfilled, max, message, cancellationToken);

    public new Task AwaitConditionAsync(
        Func<bool> conditionIsFulfilled, TimeSpan? max, TimeSpan? interval, string? message = null, CancellationToken cancellationToken = default)
    {
        _clock.Condition(conditionIsFulfilled, max, message, cancellationToken);
        return Task.CompletedTask;
    }

    public new bool AwaitConditionNoThrow(
        Func<bool> conditionIsFulfilled, TimeSpan max, TimeSpan? interval = null, CancellationToken cancellationToken = default) =>
        _clock.Holds(conditionIsFulfilled, max, cancellationToken);
    public new Task<bool> AwaitConditionNoThrowAsync(
        Func<Task<bool>> conditionIsFulfilled, TimeSpan max, TimeSpan? interval = null, CancellationToken cancellationToken = default) =>
        _clock.HoldsAsync(conditionIsFulfilled, max, cancellationToken);
    public new Task<bool> AwaitConditionNoThrowAsync(
        Func<bool> conditionIsFulfilled, TimeSpan max, TimeSpan? interval = null, CancellationToken cancellationToken = default) =>
        Task.FromResult(_clock.Holds(conditionIsFulfilled, max, cancellationToken));

    public new void Within(TimeSpan max, Action action, TimeSpan? epsilonValue = null, CancellationToken cancellationToken = default) =>
        _clock.Within(TimeSpan.Zero, max, action, null, epsilonValue);
    public new void Within(
        TimeSpan min, TimeSpan max, Action action, string? hint = null, TimeSpan? epsilonValue = null,
        CancellationToken cancellationToken = default) =>
        _clock.Within(min, max, action, hint, epsilonValue);
    public new T Within<T>(TimeSpan max, Func<T> function, TimeSpan? epsilonValue = null, CancellationToken cancellationToken = default) =>
        _clock.Within(TimeSpan.Zero, max, function, null, epsilonValue);
    public new T Within<T>(
        TimeSpan min, TimeSpan max, Func<T> function, string? hint = null, TimeSpan? epsilonValue = null,
        CancellationToken cancellationToken = default) =>
        _clock.Within(min, max, function, hint, epsilonValue);
    public new Task WithinAsync(TimeSpan max, Func<Task> actionAsync, TimeSpan? epsilonValue = null, CancellationToken cancellationToken = default) =>
        _clock.WithinAsync(TimeSpan.Zero, max, actionAsync, null, epsilonValue);
    public new Task WithinAsync(
        TimeSpan min, TimeSpan max, Func<Task> actionAsync, string? hint = null, TimeSpan? epsilonValue = null,
        CancellationToken cancellationToken = default) =>
        _clock.WithinAsync(min, max, actionAsync, hint, epsilonValue);
    public new Task<T> WithinAsync<T>(
        TimeSpan max, Func<Task<T>> function, TimeSpan? epsilonValue = null, CancellationToken cancellationToken = default) =>
        _clock.WithinAsync(TimeSpan.Zero, max, function, null, epsilonValue);
    public new Task<T> WithinAsync<T>(
        TimeSpan min, TimeSpan max, Func<Task<T>> function, string? hint = null, TimeSpan? epsilonValue = null,
        CancellationToken cancellationToken = default) =>
        _clock.WithinAsync(min, max, function, hint, epsilonValue);

    public new TimeSpan Remaining => _clock.Remaining;
    public new TimeSpan RemainingOrDefault => _clock.RemainingOrDefault;
    public new TimeSpan NoMessageRemainingOrDefault => _clock.RemainingOr(Dilated(TestKitSettings.ExpectNoMessageDefault));
    protected new TimeSpan RemainingOr(TimeSpan duration) => _clock.RemainingOr(duration);
    public new TimeSpan RemainingOrDilated(TimeSpan? duration) => _clock.RemainingOrDilated(duration);
    public new TimeSpan Now => _clock.Now;
    public new EventFilters EventFilter => new(_clock, Sys);
    public new EventFilters CreateEventFilter(ActorSystem system) => new(_clock, system);
}
