using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Runs the messages that work queues assign to this peer. They are not stored, because their sender can assign them again.</summary>
internal sealed class WorkRunner(QueueContext context, DurableInbox inbox, Receivers receivers)
{
    private const int MaxRunning = 16_384;

    private readonly Dictionary<ItemKey, Run> _running = [];
    private long _bytes;

    public void OnAssign(PeerId sender, QueuePacket.Assign assign, TimeSpan age, QueueSessions.Channel? channel)
    {
        ItemKey key = new(sender, context.Self, assign.Id);
        QueuePacket.WorkReport report = new(assign.Id, assign.Attempt, WorkStatus.Accepted);
        if (inbox.OutcomeOf(key) is not QueueState.Waiting and var state)
        {
            report = report with { Status = WorkStatus.Done, State = state };
        }
        else if (_running.TryGetValue(key, out Run? running))
        {
            (running.Attempt, running.Channel) = (assign.Attempt, channel);
        }
        else if (MessageContent.Read(context.Cipher.Open(key, assign.Body)) is { } content && assign.TimeLeft > age && _running.Count < MaxRunning
            && _bytes < context.Mesh.Settings.Messaging.ReceiveBytes && receivers.Find(content.Payload.Topic, isWork: true) is { } endpoint)
        {
            long deadline = context.Now + (long)Math.Min((assign.TimeLeft - age).TotalMilliseconds, DurableId.MaxLifetime.TotalMilliseconds);
            Start(key, content, endpoint, new(ItemCipher.PublicKeyOf(assign.Body), deadline) { Attempt = assign.Attempt, Channel = channel });
            report = report with
            {
                Concurrency = endpoint is RequestHandler ? endpoint.Options.MaxConcurrency : 1, MaxAttempts = endpoint.Options.MaxAttempts ?? 0,
            };
        }
        else
        {
            report = report with { Status = WorkStatus.Declined };
        }

        context.Send(sender, report, channel);
    }

    public void End() => Array.ForEach([.. _running.Values], run => Receivers.Cancel(run.Cancel));

    private void Start(ItemKey key, MessageContent content, Endpoint endpoint, Run run)
    {
        _running[key] = run;
        _bytes += content.Payload.Cost;
        Deadline expiry = context.Deadlines.Add(run.Deadline, () => Receivers.Cancel(run.Cancel));
        _ = receivers.DeliverAsync(endpoint, key.From, content, run.Attempt, OnEnded, run.Cancel.Token);

        void OnEnded(Delivery delivery, SessionMessage.Reply reply)
        {
            _running.Remove(key);
            _bytes -= content.Payload.Cost;
            context.Deadlines.Cancel(expiry);
            if (Outcome.Of(delivery, reply) is { } outcome)
            {
                inbox.Record(key, outcome.State, run.Deadline);
                inbox.SendReceipt(key, content.MessageId, run.SenderKey, outcome with { Attempts = run.Attempt }, run.Deadline);
                return;
            }

            QueuePacket.WorkReport report = reply.Status is ReplyStatus.Busy or ReplyStatus.NoHandler
                ? new(key.Id, run.Attempt, WorkStatus.Declined)
                : new(key.Id, run.Attempt, WorkStatus.Failed)
                {
                    RetryAfter = delivery.Decline?.RetryAfter ?? QueueContext.Backoff(run.Attempt), Reason = Outcome.ReasonOf(delivery, reply),
                };
            context.Send(key.From, report, run.Channel);
        }
    }

    [SuppressMessage("Design", "CA1001", Justification = "The source has no timer.")]
    private sealed class Run(string senderKey, long deadline)
    {
        public string SenderKey => senderKey;

        public long Deadline => deadline;

        public CancellationTokenSource Cancel { get; } = new();

        /// <summary>The latest assignment. One that arrives during the run takes over its outcome.</summary>
        public int Attempt { get; set; }

        public QueueSessions.Channel? Channel { get; set; }
    }
}
