using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Delivers the messages of one sender to the application, one at a time, and retries those that fail.</summary>
/// <remarks>An attempt starts when its number and the previous outcome are on the disk, so a crash repeats at most one message.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and the application may keep its token.")]
internal sealed class SenderInbox(QueueContext context, DurableInbox inbox, Receivers receivers, PeerId sender)
{
    // A brief failure keeps the order across topics.
    private const int AttemptsInOrder = 3;

    private const int AttemptsAlwaysReported = 10;

    private const long MaxClockStep = 60_000;

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(5), ReadRetry = TimeSpan.FromSeconds(10);

    private readonly DeliveryOrder _order = new();
    private IncomingMessage? _current;
    private CancellationTokenSource? _cancel;
    private long _clockStep = context.ClockStep;
    private bool _isScheduled, _isQuerying;

    public IReadOnlyCollection<IncomingMessage> Messages => _order.All;

    /// <summary>Whether its messages were loaded from the disk, and may have been cancelled or, after a restore, handled since.</summary>
    public bool IsUnconfirmed { get; set; }

    public bool IsRunning(IncomingMessage message) => _current == message && _cancel is not null;

    public void Add(IncomingMessage message)
    {
        _order.Add(message);
        if (message.NotBefore.At > context.Now)
            Pause(message, message.NotBefore.Left(context.Now));
        Wake();
    }

    public void Remove(IncomingMessage message)
    {
        _order.Remove(message);
        if (message.IsPaused)
            context.Clock.Cancel(message);
        if (_current == message)
            Abandon();
        Wake();
    }

    public void Abandon()
    {
        if (_cancel is { } running)
            Receivers.Cancel(running);
        (_current, _cancel) = (null, null);
    }

    public void OnReceiversChanged()
    {
        _order.RestoreAll();
        Wake();
    }

    /// <summary>Asks the sender about the oldest messages, if it is present, and then starts to deliver.</summary>
    public void Confirm()
    {
        if (!(_isQuerying = IsUnconfirmed && context.Members.IsPresent(sender) && Messages.Count > 0))
        {
            Begin();
            return;
        }

        context.Send(sender, new QueuePacket.Query([.. Messages.Take(QueuePacket.MaxIds).Select(message => message.Key.Id)]));
        context.Clock.Once(this, QueryTimeout, Begin);
    }

    public void OnConfirmed(bool hasDropped)
    {
        if (_isQuerying && hasDropped)
            Confirm();
        else if (_isQuerying)
            Begin();
    }

    public void Report(IncomingMessage message)
    {
        message.ReportedAttempts = message.Attempts;
        if (!message.IsDocument && context.Members.IsPresent(sender))
            context.Send(sender, new QueuePacket.Progress(message.Key.Id, message.Attempts, message.Reason));
    }

    private void Begin()
    {
        (IsUnconfirmed, _isQuerying) = (false, false);
        context.Clock.Cancel(this);
        Wake();
    }

    public void Wake()
    {
        if (_isScheduled || _current is not null)
            return;
        _isScheduled = true;
        context.Clock.Next(() =>
        {
            _isScheduled = false;
            Advance();
        });
    }

    // The clock has been set, or the machine was suspended and the deadlines are too late. Only the sender can tell which.
    private void OnClockStep()
    {
        (_clockStep, IsUnconfirmed) = (context.ClockStep, true);
        context.WhenSettled(() =>
        {
            if (!context.Members.IsPresent(sender))
                Array.ForEach([.. Messages.Where(message => message.Key.Id.Expires <= context.Now)], inbox.Remove);
            Confirm();
        });
    }

    private void Advance()
    {
        if (Math.Abs(context.ClockStep - _clockStep) > MaxClockStep)
            OnClockStep();
        if (context.HoldsBack(sender))
            return;
        while (!IsUnconfirmed && _current is null && _order.Next is { } message)
        {
            if (message is { IsPaused: true, NotBefore.At: 0, Attempts: < AttemptsInOrder })
                return;
            if (message.IsPaused || receivers.Find(message.Topic, isWork: false) is null)
            {
                _order.SetAside(message);
                continue;
            }

            (_current, message.NotBefore) = (message, default);
            message.Attempts++;
            context.Journal.Save(message);
            context.Journal.AfterCommit(() => Deliver(message));
        }
    }

    private void Deliver(IncomingMessage message)
    {
        if (_current != message)
            return;
        byte[]? body;
        try
        {
            body = context.Journal.ReadBody(message.Row);
        }
        catch (IOException)
        {
            Postpone(message, ReadRetry);
            return;
        }

        if (body is null || MessageContent.Read(context.Cipher.Open(message.Key, body)) is not { } content)
        {
            context.Warn(message.Key.Id, "its copy on this disk is damaged; the sender will send it again");
            inbox.Discard(message);
        }
        else if (message.Deadline <= context.Steady)
        {
            inbox.Remove(message);
        }
        else if (receivers.Find(message.Topic, isWork: false) is not { } endpoint)
        {
            Postpone(message, TimeSpan.Zero);
        }
        else
        {
            Run(message, content, endpoint, ItemCipher.PublicKeyOf(body));
        }
    }

    private void Run(IncomingMessage message, MessageContent content, Endpoint endpoint, string senderKey)
    {
        int limit = Receivers.LimitOf(content.MaxAttempts, endpoint.Options.MaxAttempts);
        if (limit > 0 && message.Attempts > limit)
        {
            Finish(new(QueueState.Dead, message.Attempts - 1, message.Reason.Length > 0 ? message.Reason : "the receiver stopped during an attempt"));
            return;
        }

        CancellationTokenSource cancel = _cancel = new();
        _ = receivers.DeliverAsync(endpoint, sender, content, message.Attempts, OnEnded, cancel.Token);

        void OnEnded(Delivery delivery, SessionMessage.Reply reply)
        {
            if (_cancel != cancel)
                return;
            _cancel = null;
            cancel.Dispose();
            Outcome? outcome = Outcome.Of(delivery, reply);
            if (message.IsCancelled && outcome?.State != QueueState.Handled)
                inbox.Finish(message, QueueState.Cancelled);
            else if (outcome is not null)
                Finish(outcome);
            else if (reply.Status is ReplyStatus.Busy or ReplyStatus.NoHandler)
                Postpone(message, QueueContext.Backoff(1));
            else if (limit > 0 && message.Attempts >= limit)
                Finish(new(QueueState.Dead, message.Attempts, Outcome.ReasonOf(delivery, reply)));
            else
                Retry(message, Outcome.ReasonOf(delivery, reply), delivery.Decline?.RetryAfter);
            Advance();      // at once, so that the next attempt shares the commit of this outcome
        }

        void Finish(Outcome outcome)
        {
            inbox.Finish(message, outcome.State);
            if (!message.IsDocument)
                inbox.SendReceipt(message.Key, content.MessageId, senderKey, outcome, message.Deadline);
            if (outcome.State != QueueState.Handled)
                context.Warn(content.MessageId, $"from {context.View.LabelOf(sender)} on '{message.Topic}': {outcome.Reason}");
        }
    }

    private void Retry(IncomingMessage message, string reason, TimeSpan? asked)
    {
        (_current, message.Reason) = (null, reason);
        if (asked is { } delay)
        {
            message.NotBefore = RetryTime.After(context.Now, delay);
            context.Journal.Save(message);
        }

        Pause(message, asked ?? QueueContext.Backoff(message.Attempts));
        if (message.Attempts <= AttemptsAlwaysReported || message.Attempts >= message.ReportedAttempts * 1.25)
            Report(message);
    }

    // The application has not seen the message, so the attempt does not count.
    private void Postpone(IncomingMessage message, TimeSpan delay)
    {
        _current = null;
        message.Attempts--;
        context.Journal.Save(message);
        Pause(message, delay);
        Wake();
    }

    private void Pause(IncomingMessage message, TimeSpan delay)
    {
        message.IsPaused = true;
        context.Clock.Once(message, delay, () =>
        {
            message.IsPaused = false;
            _order.Restore(message.Topic);
            Wake();
        });
    }
}
