namespace PeerPigeon.Interop.Tests;

/// <summary>The hub that a test runs on: a native hub process, or the PeerPigeon 1.1.3 server.</summary>
internal sealed class HubInUse : IAsyncDisposable
{
    private readonly PigeonProcess? _native;

    private HubInUse(PigeonProcess? native, Uri address) => (_native, Address) = (native, address);

    public Uri Address { get; }

    public bool IsOriginal => _native is null;

    /// <param name="original">Null for a native hub.</param>
    public static async Task<HubInUse> StartAsync(OriginalHub? original)
    {
        if (original is not null)
            return new(null, original.Address);
        PigeonProcess native = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
        return new(native, new((string)native.Events[0]["listen"]![0]!));
    }

    public ValueTask DisposeAsync() => _native?.DisposeAsync() ?? ValueTask.CompletedTask;
}
