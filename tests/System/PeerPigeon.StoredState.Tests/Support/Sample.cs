using System.Text.Json;

namespace PeerPigeon.StoredState.Tests;

/// <summary>A temporary copy of a folder in <c>Samples</c>, and the machines that open it.</summary>
internal sealed class Sample : IAsyncDisposable
{
    private readonly RealTimeWorld _world = new();
    private readonly string _folder;
    private TimeSpan _clockOffset;

    /// <param name="folder">The folder, relative to <c>Samples</c>.</param>
    public Sample(string folder)
    {
        _folder = folder;

        // Opening a database can change it, so nothing reads the original.
        Copy(Path.Combine(Project, "Samples", folder), PathOf(""));
    }

    public RealTimeWorld World => _world;

    private static string Project => Repository.PathOf("tests/System/PeerPigeon.StoredState.Tests");

    public ValueTask DisposeAsync() => _world.DisposeAsync();

    public string PathOf(string name) => Path.Combine(_world.Directory, "sample", name);

    public T ReadJson<T>(string name) => JsonSerializer.Deserialize<T>(File.ReadAllText(PathOf(name)))!;

    /// <summary>Sets the clocks to 12 hours after the sample was written, so that the same things have expired on any date.</summary>
    public void SetClocksAfter(DateTimeOffset written) => SetClocks(written.AddHours(12));

    /// <summary>Sets the clocks of all present and future machines.</summary>
    public void SetClocks(DateTimeOffset now)
    {
        _clockOffset = now - DateTimeOffset.UtcNow;
        foreach (TestMachine machine in _world.Machines)
            machine.ClockOffset = _clockOffset;
    }

    /// <summary>Adds a machine that is switched off.</summary>
    /// <param name="state">The sample's folder that is its state directory. Without one, or if it does not exist, the machine is a newcomer.</param>
    public TestMachine AddMachine(string name, string? state = null)
    {
        TestMachine machine = _world.AddMachine(name);
        machine.ClockOffset = _clockOffset;
        if (state is not null && Directory.Exists(PathOf(state)))
            Copy(PathOf(state), machine.StatePath);
        return machine;
    }

    /// <summary>Compares a <see cref="Listing"/> with its file in <c>Listings</c>.</summary>
    public void AssertListing(string name, IReadOnlyList<string> actual)
    {
        string file = Path.Combine(_folder, $"{name}.txt");
        string expectedPath = Path.Combine(Project, "Listings", file);
        string[] expected = File.Exists(expectedPath) ? File.ReadAllLines(expectedPath) : [];
        if (expected.SequenceEqual(actual))
            return;

        string actualPath = Path.Combine(AppContext.BaseDirectory, "ActualListings", file);
        Directory.CreateDirectory(Path.GetDirectoryName(actualPath)!);
        File.WriteAllText(actualPath, string.Join('\n', actual) + "\n");
        IEnumerable<string> missing = expected.Except(actual).Select(line => $"missing:    {line}");
        IEnumerable<string> unexpected = actual.Except(expected).Select(line => $"unexpected: {line}");
        Assert.Fail($"{actualPath} differs from {expectedPath}\n{string.Join('\n', missing.Concat(unexpected))}");
    }

    private static void Copy(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
