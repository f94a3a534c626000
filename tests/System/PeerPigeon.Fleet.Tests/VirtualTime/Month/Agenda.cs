using PeerPigeon.TestKit;

namespace Fleet.VirtualTime.Month;

/// <summary>Runs planned actions at their virtual times. They run outside the actors, so they may crash and start peers.</summary>
internal sealed class Agenda(TestWorld world, int seed, Action<string>? trace)
{
    private readonly DateTimeOffset _start = world.Time.GetUtcNow();
    private readonly PriorityQueue<Action, (TimeSpan Time, long Number)> _actions = new();
    private long _planned;

    public Random Random { get; } = new(seed);

    /// <summary>The time since midnight of the first day.</summary>
    public TimeSpan Now => world.Time.GetUtcNow() - _start;

    public void At(TimeSpan time, Action action) => _actions.Enqueue(action, (time, _planned++));

    public void After(TimeSpan delay, Action action) => At(Now + delay, action);

    /// <summary>A random duration.</summary>
    public TimeSpan Hours(double min, double max) => TimeSpan.FromHours(min + (Random.NextDouble() * (max - min)));

    public T OneOf<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    public void RunUntil(TimeSpan end)
    {
        while (_actions.TryPeek(out Action? action, out (TimeSpan Time, long) due) && due.Time < end)
        {
            _actions.Dequeue();
            AdvanceTo(due.Time);
            action();
        }

        AdvanceTo(end);
    }

    public void Log(string text) => trace?.Invoke(Stamp(text));

    /// <summary>Fails the test unless a condition holds.</summary>
    public void Check(bool condition, Func<string> violation)
    {
        if (!condition)
            Assert.Fail(Stamp($"seed {seed}: {violation()}"));
    }

    private string Stamp(string text) => $@"{Now:d\.hh\:mm\:ss} {text}";

    private void AdvanceTo(TimeSpan time)
    {
        if (time > Now)
            world.Advance(time - Now);
    }
}
