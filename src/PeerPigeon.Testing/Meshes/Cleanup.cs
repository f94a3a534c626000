namespace PeerPigeon.TestKit;

/// <summary>A handle that runs an action the first time that it is disposed.</summary>
internal sealed class Cleanup(Action action) : IDisposable
{
    private bool _isDone;

    /// <summary>A handle that disposes several others, in order.</summary>
    public static Cleanup Of(IEnumerable<IDisposable> handles)
    {
        IDisposable[] all = [.. handles];
        return new Cleanup(() => Array.ForEach(all, handle => handle.Dispose()));
    }

    public void Dispose()
    {
        if (_isDone)
            return;
        _isDone = true;
        action();
    }
}
