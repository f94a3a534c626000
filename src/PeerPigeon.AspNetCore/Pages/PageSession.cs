using System.Runtime.InteropServices;
using System.Text.Json;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.AspNetCore;

/// <summary>One admitted page. It checks each call against the page's rights and limits, and makes it in the user's name.</summary>
internal sealed class PageSession(PageConnection page, PageRoom room, PageRights rights, PeerPigeonPagesOptions options, TimeProvider time)
    : IDisposable
{
    // A refusal holds one of the page's parallel invocations for this long, so SignalR stops reading from a page that floods.
    private static readonly TimeSpan BusyDelay = TimeSpan.FromSeconds(1);

    // At a stop, calls that the page has sent before it got the notice are still on their way.
    private static readonly TimeSpan TransitTime = TimeSpan.FromSeconds(1), MaxLeaveTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly HashSet<FeedKey> _feeds = [];
    private readonly WorkCounter _calls = new();
    private readonly CallOptions _asUser = new() { User = rights.User, Serializer = PayloadSerializer.Raw };
    private readonly List<PageBudget> _budgets = [PageBudget.OfPage(options, time)];
    private int _requests;
    private bool _hasEnded;

    public PageRights Rights => rights;

    public string User => rights.User!;

    public CancellationToken Aborted => page.Aborted;

    /// <exception cref="MeshException">The room refuses the page.</exception>
    public void Join()
    {
        lock (_gate)
        {
            if (room.Add(this, options) is { } ofUser)
                _budgets.Add(ofUser);
            page.Notify(PageMessage.Joined(User, options.MaxValueBytes, PageStatus.Of(room.Mesh.GetStatus())));
            room.Feeds.Attach(FeedKey.Status, page);
        }
    }

    public Task<PageResult> SubscribeAsync(FeedKey feed) => RunAsync(valueBytes: 0, () =>
    {
        PageAccess.RequireFeed(rights, feed);
        lock (_gate)
        {
            RequireOpen();
            if (!_feeds.Contains(feed))
                Attach(feed);
        }

        return Task.FromResult(PageResult.Done);
    });

    public void Unsubscribe(FeedKey feed)
    {
        lock (_gate)
        {
            if (!_feeds.Remove(feed))
                return;
            room.Feeds.Detach(feed, page);
            _budgets.ForEach(budget => budget.RemoveFeed(feed));
        }
    }

    public Task<PageResult> PublishAsync(string topic, JsonElement value) => RunAsync(SizeOf(value), async () =>
    {
        PageAccess.RequireTopic(rights.Publish, nameof(rights.Publish), topic);
        try
        {
            await room.Mesh.PublishAsync(topic, BytesOf(value), _asUser, Aborted);
            return PageResult.Done;
        }
        catch (MeshException error) when (MeshShutdown.IsEnd(error))
        {
            // This replica's own subscribers get a publication before it waits for the others.
            return new(Error: PageError.Of(error) with { MayHaveRun = true });
        }
    });

    public Task<PageResult> AskAsync(string topic, JsonElement value, TimeSpan timeout, bool isIdempotent) => RunAsync(SizeOf(value), async () =>
    {
        PageAccess.RequireTopic(rights.Ask, nameof(rights.Ask), topic);
        if (timeout <= TimeSpan.Zero || timeout > CallOptions.MaxTimeout)
            throw new MeshException(MeshErrors.BadCommand, $"the timeout is {timeout.TotalMilliseconds} ms; it must be positive and at most a day");
        try
        {
            if (Interlocked.Increment(ref _requests) > PageLimits.MaxRequests)
                throw new MeshException(MeshErrors.Busy, $"a page may have {PageLimits.MaxRequests} unanswered requests; wait for a reply");
            CallOptions call = _asUser with { Timeout = timeout, Idempotent = isIdempotent };
            return ResultOf(await room.Mesh.AskAsync<ReadOnlyMemory<byte>>(To.Any, topic, BytesOf(value), call, Aborted));
        }
        finally
        {
            Interlocked.Decrement(ref _requests);
        }
    });

    /// <summary>Tells the page to connect to another replica, and disconnects it once its calls are answered.</summary>
    public async Task LeaveAsync()
    {
        page.Notify(PageMessage.Leaving);
        await PauseAsync(TransitTime);
        await WaitForCallsAsync();
        await CloseAsync(PageError.Stopping);
    }

    /// <summary>Ends the page's rights at once, and disconnects it once its calls are answered.</summary>
    public async Task CloseAfterCallsAsync(PageError reason)
    {
        Dispose();
        await WaitForCallsAsync();
        await page.CloseAsync(reason);
    }

    /// <summary>Ends the page's rights at once, and then disconnects it.</summary>
    public Task CloseAsync(PageError reason)
    {
        Dispose();
        return page.CloseAsync(reason);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _hasEnded = true;
            Array.ForEach([.. _feeds], Unsubscribe);
            room.Feeds.Detach(FeedKey.Status, page);
            room.Remove(this);
        }
    }

    private static int SizeOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).Length;

    private static byte[] BytesOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).ToArray();

    private static PageResult ResultOf(ReadOnlyMemory<byte> reply) => PayloadReader.TryParse(reply) is { } json
        ? new(json)
        : new(Error: new(MeshErrors.BadContent, "the handler's reply is not JSON; give the handler a JSON serializer", MayHaveRun: true));

    private async Task<PageResult> RunAsync(int valueBytes, Func<Task<PageResult>> call)
    {
        _calls.Enter();
        try
        {
            Charge(valueBytes);
            return await call();
        }
        catch (MeshException error)
        {
            if (error.Code == MeshErrors.Busy)
                await PauseAsync(BusyDelay);
            return new(Error: PageError.Of(error));
        }
        catch (OperationCanceledException)
        {
            return new(Error: new(MeshErrors.OutcomeUnknown, "the call was cancelled, and may have run", MayHaveRun: true));
        }
        finally
        {
            _calls.Exit();
        }
    }

    private void Attach(FeedKey feed)
    {
        int charged = 0;
        try
        {
            for (; charged < _budgets.Count; charged++)
                _budgets[charged].AddFeed(feed);
            room.Feeds.Attach(feed, page);
            _feeds.Add(feed);
        }
        catch (MeshException)
        {
            _budgets[..charged].ForEach(budget => budget.RemoveFeed(feed));
            throw;
        }
    }

    private async Task WaitForCallsAsync()
    {
        await _calls.WhenIdle().WaitAsync(MaxLeaveTime, time, Aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // SignalR writes a call's result only after the call has ended.
        await PauseAsync(TransitTime);
    }

    private async Task PauseAsync(TimeSpan duration) =>
        await Task.Delay(duration, time, Aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private void Charge(int valueBytes)
    {
        lock (_gate)
        {
            RequireOpen();
            _budgets.ForEach(budget => budget.Charge(valueBytes));
        }

        if (valueBytes > options.MaxValueBytes)
        {
            throw new MeshException(
                MeshErrors.TooLarge, $"the value has {valueBytes} bytes, and the limit is {options.MaxValueBytes}; split it, or raise MaxValueBytes");
        }
    }

    private void RequireOpen()
    {
        if (_hasEnded)
            throw new MeshException(MeshErrors.NotConnected, "the page has left the room; connect again");
    }
}
