using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Writes to one page without ever waiting for it.</summary>
/// <remarks>
/// While the page's line is full, messages wait in a bounded queue. If that overflows, the page has fallen behind in their feeds: it skips their
/// messages until it has been sent each feed's <see cref="Feed.CatchUp"/>.
/// </remarks>
internal sealed class PageConnection(HubConnectionContext connection, TimeProvider time)
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Queue<(Feed Feed, PageMessage? Message)> _queue = [];      // without a message, an entry stands for the feed's catch-up
    private readonly HashSet<Feed> _behind = [];
    private long _bytes;
    private bool _isBlocked;
    private bool _isClosed;

    public CancellationToken Aborted => connection.ConnectionAborted;

    /// <summary>Sends a message about the connection itself, ahead of the queue.</summary>
    public void Notify(PageMessage message) => _ = connection.WriteAsync(message.Serialized).AsTask();

    public void Send(Feed feed, PageMessage message)
    {
        lock (_gate)
        {
            if (!_isBlocked)
                Write(message);
            else if (!_behind.Contains(feed))
                Enqueue(feed, message);
        }
    }

    public void SendCatchUp(Feed feed)
    {
        lock (_gate)
        {
            if (_isBlocked)
                FallBehind(feed);
            else
                Write(feed.CatchUp);
        }
    }

    /// <summary>Drops what is queued, tells the page why, and disconnects it.</summary>
    public async Task CloseAsync(PageError reason)
    {
        lock (_gate)
        {
            if (_isClosed)
                return;
            _isClosed = true;
            _queue.Clear();
        }

        await SayGoodbyeAsync(reason).WaitAsync(CloseTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        connection.Abort();
    }

    // SignalR's own close message would forbid the automatic reconnection of its clients.
    private async Task SayGoodbyeAsync(PageError reason)
    {
        await connection.WriteAsync(PageMessage.Closed(reason).Serialized);
        await connection.WriteAsync(new CloseMessage(error: null, allowReconnect: true));
    }

    private void Write(PageMessage? message)
    {
        if (message is null || _isClosed)
            return;
        ValueTask write = connection.WriteAsync(message.Serialized);
        if (write.IsCompletedSuccessfully)
            return;
        _isBlocked = true;
        _ = ResumeAfterAsync(write.AsTask());
    }

    private async Task ResumeAfterAsync(Task write)
    {
        await write.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _isBlocked = false;
            while (!_isBlocked && _queue.TryDequeue(out (Feed Feed, PageMessage? Message) next))
            {
                if (next.Message is null)
                    _behind.Remove(next.Feed);
                else
                    _bytes -= next.Message.Cost;
                Write(next.Message ?? next.Feed.CatchUp);
            }
        }
    }

    private void Enqueue(Feed feed, PageMessage message)
    {
        _queue.Enqueue((feed, message));
        _bytes += message.Cost;
        if (_bytes <= PageLimits.MaxQueuedBytes)
            return;

        // Every feed in the queue keeps exactly one entry, which is its catch-up.
        Feed[] affected = [.. _queue.Select(entry => entry.Feed)];
        _queue.Clear();
        _behind.Clear();
        _bytes = 0;
        Array.ForEach(affected, FallBehind);
    }

    private void FallBehind(Feed feed)
    {
        if (_behind.Add(feed))
            _queue.Enqueue((feed, null));
    }
}
