namespace PeerPigeon.Transport;

/// <summary>A handshake that waits for an inbound connection: the secret URL path segment, the one-time token, and the expected peer.</summary>
internal sealed class DirectTicket(LinkHandshake handshake, string route, string token, IReadOnlyList<Uri> urls)
{
    private const int MaxCallers = 4;

    // Continuations run asynchronously, so the code that awaits the link never runs on the listener's thread.
    private readonly TaskCompletionSource<DirectLink> _link = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _claimed;
    private int _callers;

    public LinkHandshake Handshake => handshake;

    public string Route => route;

    public string Token => token;

    public IReadOnlyList<Uri> Urls => urls;

    /// <summary>Completes with the link once a caller has presented the token and passed authentication.</summary>
    public Task<DirectLink> Link => _link.Task;

    /// <summary>Consumes the token; returns true only once.</summary>
    public bool TryClaim() => Interlocked.Exchange(ref _claimed, 1) == 0;

    public bool TryEnter()
    {
        if (Interlocked.Increment(ref _callers) <= MaxCallers)
            return true;
        Interlocked.Decrement(ref _callers);
        return false;
    }

    public void Exit() => Interlocked.Decrement(ref _callers);

    public void Complete(DirectLink link) => _link.TrySetResult(link);

    /// <summary>Cancels the wait: consumes the token, and closes a link whose handshake was in progress.</summary>
    public void Abandon()
    {
        if (!TryClaim())
            _ = _link.Task.ContinueWith(made => made.Result.Close("abandoned"), TaskContinuationOptions.OnlyOnRanToCompletion);
    }

    public void Fail(string reason) => _link.TrySetException(new IOException(reason));
}
