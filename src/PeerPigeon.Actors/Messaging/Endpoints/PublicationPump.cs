using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Subscribes to the pattern of a handler, and passes it the publications one at a time, which keeps their order.</summary>
internal sealed class PublicationPump
{
    private readonly MessagingView _view;
    private readonly RequestHandler _handler;
    private readonly Subscription _subscription;
    private readonly Task _loop;
    private MonotonicTime _stopBy;
    private volatile bool _isStopping;

    private PublicationPump(MessagingView view, RequestHandler handler)
    {
        _view = view;
        _handler = handler;
        _subscription = new(handler.Pattern, handler.Options with { AcceptDurable = false });
        view.Endpoints.Add(_subscription);

        // Messages must inherit neither the scheduler nor the async-local values of the code that starts the host.
        using (ExecutionContext.SuppressFlow())
            _loop = Task.Factory.StartNew(RunAsync, CancellationToken.None, TaskCreationOptions.None, view.Scheduler).Unwrap();
    }

    /// <summary>Starts a pump that runs until the host stops.</summary>
    public static void Start(MessagingView view, RequestHandler handler)
    {
        PublicationPump pump = new(view, handler);
        view.Endpoints.Stopping += () => _ = pump.DrainAsync();
        view.Ending.Ended.UnsafeRegister(_ => pump._subscription.Close(), null);
    }

    private async Task RunAsync()
    {
        CancellationToken ended = _view.Ending.Ended;
        long missed = 0;
        long abandoned = 0;
        while (await _subscription.WaitToReadAsync())
        {
            if (_subscription.TryTake(ref missed) is not { } delivery)
                continue;
            if (ended.IsCancellationRequested || (_isStopping && delivery.Context.Now > _stopBy))
            {
                abandoned++;
                continue;
            }

            SessionMessage.Reply reply = await _handler.DeliverAsync(delivery with { IsPublication = true, Missed = missed }, ended);
            missed = reply.Status == ReplyStatus.BadContent ? missed + 1 : 0;
            if (reply.Status == ReplyStatus.BadContent)
                delivery.Context.ReportMissed(_handler.Pattern, 1, $"from {delivery.Sender}, {Encoding.UTF8.GetString(reply.Body.Span)}");
            else if (reply.Status == ReplyStatus.NoHandler)
                abandoned++;
            else
                delivery.Context.Count(MessagingEvent.Delivered);
        }

        if (abandoned > 0)
            _view.Endpoints.Context!.ReportMissed(_handler.Pattern, abandoned, $"the host stopped before its handler had taken {abandoned} of them");
    }

    // A group hands its queued messages back. No other member would get those of a plain subscription, so they get a limited time here.
    private async Task DrainAsync()
    {
        EndpointRegistry registry = _view.Endpoints;
        registry.Running.Enter();
        try
        {
            await _subscription.DrainAsync();
            _stopBy = (registry.Context?.Now ?? MonotonicTime.Start) + CallLimits.StallTimeout;
            _isStopping = true;
            registry.Remove(_subscription);
            _subscription.Close();
            await _loop;
        }
        finally
        {
            registry.Running.Exit();
        }
    }
}
