namespace Leases;

/// <summary>The lift of one warehouse. It is outside the peers, so a crash does not reset it, and the test can see who uses it.</summary>
public sealed class Lift(TimeProvider time)
{
    private readonly SortedDictionary<string, DateTimeOffset> _usedUntil = new(StringComparer.Ordinal);

    public IEnumerable<string> Users => _usedUntil.Where(use => use.Value > time.GetUtcNow()).Select(use => use.Key);

    public int RobotsServed => _usedUntil.Count;

    public void Use(string robot, TimeSpan duration) => _usedUntil[robot] = time.GetUtcNow() + duration;
}
