namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The message in the mesh's queue for one delivery.</summary>
/// <param name="lane">Has it in its window.</param>
/// <param name="part">The delivery, as it was read.</param>
/// <param name="topic">Its topic.</param>
/// <param name="messageId">Its id in the queue.</param>
/// <param name="bytes">The size of its value.</param>
/// <param name="enqueuedAt">A timestamp.</param>
internal sealed class EventCopy(SubscriberLane lane, DeliveryRow part, string topic, string messageId, int bytes, long enqueuedAt)
{
    private volatile bool _hasFinished, _isHandled;
    private TimeSpan _checkedAtAge;

    public SubscriberLane Lane => lane;

    public DeliveryRow Part => part;

    public string Topic => topic;

    public string MessageId => messageId;

    public long Bytes => bytes;

    public bool HasFinished => _hasFinished;

    public bool IsHandled => _isHandled;

    /// <summary>The <see cref="DeliveryRow.Error"/> that has been stored since it was enqueued.</summary>
    public string? Error { get; set; }

    /// <summary>Any thread may call it.</summary>
    public void OnFinished(bool isHandled)
    {
        _isHandled = isHandled;
        _hasFinished = true;
    }

    /// <summary>Whether to ask the queue about it. The longer it has waited, the less often that happens.</summary>
    public bool IsCheckDue(OutboxEnvironment environment)
    {
        MeshOutboxOptions options = environment.Options;
        long pause = Math.Max(options.PollInterval.Ticks / 2, Math.Min(_checkedAtAge.Ticks, options.RetryDelay.Ticks));
        return environment.Time.GetElapsedTime(enqueuedAt) - _checkedAtAge >= TimeSpan.FromTicks(pause);
    }

    /// <summary>Call it when the queue has said that it waits.</summary>
    public void OnChecked(TimeProvider time)
    {
        _checkedAtAge = time.GetElapsedTime(enqueuedAt);
        _hasFinished = _isHandled;
    }
}
