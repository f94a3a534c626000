namespace PeerPigeon.StoredState.Tests;

/// <summary>The messages that handlers have received since the last assertion, one line for each.</summary>
internal sealed class Deliveries
{
    private readonly Lock _gate = new();
    private readonly List<string> _lines = [];

    public void Add(string line)
    {
        lock (_gate)
            _lines.Add(line);
    }

    /// <summary>Waits for these lines. Each must arrive once, and no other may.</summary>
    public Task AssertAsync(params string[] lines) => AssertAsync([], lines);

    /// <inheritdoc cref="AssertAsync(string[])" />
    /// <param name="sequences">The lines of each sequence must arrive in its order.</param>
    /// <param name="others">Lines that may arrive in any order.</param>
    public async Task AssertAsync(string[][] sequences, params string[] others)
    {
        string[] expected = [.. sequences.SelectMany(lines => lines), .. others];
        await EventuallyAsync(() =>
        {
            string[] received = Peek();
            string[] missing = [.. expected.Except(received)];
            bool hasUnexpected = received.Except(expected).Any();
            Assert.True(missing is [] || hasUnexpected, $"not delivered: {string.Join("; ", missing)}");
        });

        string[] actual = Take();
        Assert.Empty(actual.Except(expected));
        Assert.Equal(expected.Order(StringComparer.Ordinal), actual.Order(StringComparer.Ordinal));
        Assert.All(sequences, lines => Assert.Equal(lines, actual.Intersect(lines)));
    }

    public void AssertNoMore() => Assert.Empty(Peek());

    private string[] Peek()
    {
        lock (_gate)
            return [.. _lines];
    }

    private string[] Take()
    {
        lock (_gate)
        {
            string[] taken = [.. _lines];
            _lines.Clear();
            return taken;
        }
    }
}
