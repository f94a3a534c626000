using Akka.TestKit;
using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>
/// Implements the test kit's waits in virtual time: the waiting test runs the system step by step, and time jumps to the next timer when the system
/// is idle.
/// </summary>
internal sealed class TestClock(DeterministicRuntime runtime, TestKitSettings settings, ITestKitAssertions assertions)
{
    private TimeSpan? _end;         // deadline of the innermost Within
    private bool _lastWaitRunsToTimeout;    // the last wait runs to its timeout by design, so Within must not fail

    public TestKitSettings Settings => settings;

    /// <summary>Virtual time since the system started.</summary>
    public TimeSpan Now => runtime.TimeProvider.GetElapsedTime(0);

    /// <summary>The time left in the innermost Within.</summary>
    public TimeSpan Remaining => _end is { } end
        ? Left(end)
        : throw new InvalidOperationException("Remaining may only be called inside Within; RemainingOrDefault works everywhere");

    public TimeSpan RemainingOrDefault => RemainingOr(Dilated(settings.SingleExpectDefault));

    public TimeSpan RemainingOr(TimeSpan duration) => _end is { } end ? Left(end) : duration;

    public TimeSpan RemainingOrDilated(TimeSpan? duration) => duration is { } given ? Dilated(given) : RemainingOrDefault;

    public TimeSpan Dilated(TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        return duration * settings.TestTimeFactor;
    }

    public TimeSpan Left(TimeSpan end) => end - Now is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;

    public void Fail(string message) => assertions.Fail("{0}", message);

    /// <summary>Runs the system until a condition on its state holds; false on timeout.</summary>
    public bool Until(Func<bool> condition, TimeSpan within, CancellationToken stop)
    {
        runtime.RunUntil(() => condition() || stop.IsCancellationRequested, within);
        stop.ThrowIfCancellationRequested();
        _lastWaitRunsToTimeout = false;
        return condition();
    }

    /// <summary>Lets the given time pass, but stops early if the condition becomes true.</summary>
    public bool Pass(Func<bool> happens, TimeSpan time, CancellationToken stop)
    {
        bool happened = Until(happens, time, stop);
        _lastWaitRunsToTimeout = true;
        return happened;
    }

    /// <summary>Returns whether a condition becomes true in time. It is evaluated between steps, so it may itself send messages and wait.</summary>
    public bool Holds(Func<bool> condition, TimeSpan within, CancellationToken stop)
    {
        for (TimeSpan end = Now + within; !condition();)
        {
            stop.ThrowIfCancellationRequested();
            if (!Step(end))
                return condition();
        }

        return true;
    }

    /// <inheritdoc cref="Holds" />
    public async Task<bool> HoldsAsync(Func<Task<bool>> condition, TimeSpan within, CancellationToken stop)
    {
        for (TimeSpan end = Now + within; !await condition();)
        {
            stop.ThrowIfCancellationRequested();
            if (!Step(end))
                return await condition();
        }

        return true;
    }

    public void Condition(Func<bool> condition, TimeSpan? max, string? hint, CancellationToken stop)
    {
        TimeSpan within = RemainingOrDilated(max);
        if (!Holds(condition, within, stop))
            Fail(ConditionFailure(within, hint));
    }

    public async Task ConditionAsync(Func<Task<bool>> condition, TimeSpan? max, string? hint, CancellationToken stop)
    {
        TimeSpan within = RemainingOrDilated(max);
        if (!await HoldsAsync(condition, within, stop))
            Fail(ConditionFailure(within, hint));
    }

    /// <summary>Retries an assertion until it passes. On timeout, its exception propagates.</summary>
    public void Assertion(Action assertion, TimeSpan? max, CancellationToken stop)
    {
        if (!Holds(() => Passes(assertion), RemainingOrDilated(max), stop))
            assertion();
    }

    /// <inheritdoc cref="Assertion" />
    public async Task AssertionAsync(Func<Task> assertion, TimeSpan? max, CancellationToken stop)
    {
        if (!await HoldsAsync(async () => await PassesAsync(assertion), RemainingOrDilated(max), stop))
            await assertion();
    }

    public void Within(TimeSpan min, TimeSpan max, Action action, string? hint, TimeSpan? epsilon) => Within(min, max, () =>
    {
        action();
        return true;
    }, hint, epsilon);

    public T Within<T>(TimeSpan min, TimeSpan max, Func<T> function, string? hint, TimeSpan? epsilon)
    {
        Block block = Enter(min, max, hint);
        T result;
        try
        {
            result = function();
        }
        finally
        {
            _end = block.OuterEnd;
        }

        Check(block, epsilon);
        return result;
    }

    public Task WithinAsync(TimeSpan min, TimeSpan max, Func<Task> action, string? hint, TimeSpan? epsilon) => WithinAsync(min, max, async () =>
    {
        await action();
        return true;
    }, hint, epsilon);

    public async Task<T> WithinAsync<T>(TimeSpan min, TimeSpan max, Func<Task<T>> function, string? hint, TimeSpan? epsilon)
    {
        Block block = Enter(min, max, hint);
        T result;
        try
        {
            result = await function();
        }
        finally
        {
            _end = block.OuterEnd;
        }

        Check(block, epsilon);
        return result;
    }

    private static string ConditionFailure(TimeSpan within, string? hint) => $"the condition did not become true within {within}{Show.Hint(hint)}";

    private static bool Passes(Action assertion)
    {
        try
        {
            assertion();
            return true;
        }
        catch (Exception)
        {
            return false;
        }
    }

    private static async Task<bool> PassesAsync(Func<Task> assertion)
    {
        try
        {
            await assertion();
            return true;
        }
        catch (Exception)
        {
            return false;
        }
    }

    // Runs one step, advancing time to it if needed; false when the deadline is reached and the system is idle.
    private bool Step(TimeSpan end)
    {
        long before = runtime.Steps;
        return runtime.RunUntil(() => runtime.Steps != before, Left(end));
    }

    private Block Enter(TimeSpan min, TimeSpan max, string? hint)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(min, TimeSpan.Zero);
        TimeSpan limit = Dilated(max);
        TimeSpan left = _end is { } outer ? Left(outer) : TimeSpan.MaxValue;
        if (left < limit)
        {
            if (left < min)
                Fail($"the block needs at least {min}, but only {left} is left{Show.Hint(hint)}");
            limit = left;
        }

        _lastWaitRunsToTimeout = false;
        var block = new Block(Now, min, limit, hint, _end);
        _end = Now + limit;
        return block;
    }

    private void Check(Block block, TimeSpan? epsilon)
    {
        TimeSpan took = Now - block.Start;
        if (took < block.Min)
            Fail($"the block took {took}, but should have taken at least {block.Min}{Show.Hint(block.Hint)}");
        if (!_lastWaitRunsToTimeout && took > block.Max + epsilon.GetValueOrDefault())
            Fail($"the block took {took}, which exceeds {block.Max}{Show.Hint(block.Hint)}");
    }

    private sealed record Block(TimeSpan Start, TimeSpan Min, TimeSpan Max, string? Hint, TimeSpan? OuterEnd);
}
