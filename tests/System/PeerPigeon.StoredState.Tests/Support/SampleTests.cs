namespace PeerPigeon.StoredState.Tests;

/// <summary>Gives each test its own copy of a sample.</summary>
/// <param name="folder">The sample's folder, relative to <c>Samples</c>.</param>
public abstract class SampleTests(string folder) : IAsyncLifetime
{
    private protected Sample Sample { get; } = new(folder);

    private protected Deliveries Deliveries { get; } = new();

    /// <summary>When the sample was written.</summary>
    protected abstract DateTimeOffset Written { get; }

    public Task InitializeAsync()
    {
        Sample.SetClocksAfter(Written);
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await Sample.DisposeAsync();
}
