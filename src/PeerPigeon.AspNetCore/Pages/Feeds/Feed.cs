namespace PeerPigeon.AspNetCore;

/// <summary>What a page subscribes to or watches.</summary>
/// <param name="Kind">One of the constants.</param>
/// <param name="Name">The pattern of a topic, or the name of a value.</param>
internal readonly record struct FeedKey(string Kind, string Name)
{
    public const string Topic = "topic", Document = "document", Map = "map", Set = "set", Counter = "counter", Presence = "presence";

    /// <summary>The room's network, which every page follows.</summary>
    public static FeedKey Status { get; } = new("status", "");

    public bool IsWatch => Kind is Document or Map or Set or Counter;
}

/// <summary>One subscription or watch in the mesh, which all its pages share. It runs from its first page until the last one has left.</summary>
internal abstract class Feed : IDisposable
{
    private readonly Lock _gate = new();
    private readonly HashSet<PageConnection> _pages = [];
    private readonly CancellationTokenSource _stop = new();

    /// <summary>What a page needs after it has skipped messages: a gap, or the current state. It is null while there is no state.</summary>
    public PageMessage? CatchUp { get => Volatile.Read(ref field); protected set => Volatile.Write(ref field, value); }

    /// <summary>Whether a new page starts with the <see cref="CatchUp"/>.</summary>
    protected virtual bool HasState => true;

    protected CancellationToken Stop => _stop.Token;

    /// <summary>Subscribes in the mesh, and starts to pass on what arrives.</summary>
    /// <exception cref="Actors.MeshException">The mesh refuses the subscription.</exception>
    public abstract void Start();

    public void Add(PageConnection page)
    {
        lock (_gate)
        {
            if (_pages.Add(page) && HasState)
                page.SendCatchUp(this);
        }
    }

    /// <returns>Whether other pages remain.</returns>
    public bool Remove(PageConnection page)
    {
        lock (_gate)
        {
            _pages.Remove(page);
            return _pages.Count > 0;
        }
    }

    public virtual void Dispose() => _stop.Cancel();

    protected void Send(PageMessage message)
    {
        lock (_gate)
        {
            foreach (PageConnection page in _pages)
                page.Send(this, message);
        }
    }

    protected void SendCatchUp()
    {
        lock (_gate)
        {
            foreach (PageConnection page in _pages)
                page.SendCatchUp(this);
        }
    }

    /// <summary>Runs a loop that ends with <see cref="Stop"/>. It outlives the first page, so it must not inherit that page's request.</summary>
    protected static void Run(Func<Task> loop)
    {
        using (ExecutionContext.SuppressFlow())
            _ = Task.Run(loop, CancellationToken.None);
    }
}
