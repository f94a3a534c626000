using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Runs the messages that work queues assign to this peer. They are not stored, because their sender can assign them again.</summary>
/// <remarks>A message that finds its receiver busy waits here, so that its sender counts neither an attempt nor time until it starts.</remarks>
internal sealed class WorkRunner(QueueContext context, DurableInbox inbox, Receivers receivers)
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private const int MaxJobs = 16_384;

    private readonly Dictionary<ItemKey, Job> _jobs = [];
    private readonly Dictionary<Endpoint, Slots> _slots = [];
    private long _bytes;

    public void OnAssign(PeerId sender, QueuePacket.Assign assign, TimeSpan age, QueueSessions.Channel? channel)
    {
        ItemKey key = new(sender, context.Self, assign.Id);
        if (inbox.OutcomeOf(key) is not QueueState.Waiting and var state)
        {
            context.Send(sender, new QueuePacket.WorkReport(assign.Id, assign.Attempt, WorkStatus.Done) { State = state }, channel);
        }
        else if (_jobs.TryGetValue(key, out Job? known))
        {
            (known.Attempt, known.Channel) = (assign.Attempt, channel);
            Report(known, known.Waiting is null ? WorkStatus.Accepted : WorkStatus.Queued);
        }
        else if (MessageContent.Read(context.Cipher.Open(key, assign.Body)) is { } content && assign.TimeLeft > age && _jobs.Count < MaxJobs
            && _bytes < context.Mesh.Settings.Messaging.ReceiveBytes && receivers.Find(content.Payload.Topic, isWork: true) is { } endpoint)
        {
            long deadline = context.Steady + Math.Min((long)(assign.TimeLeft - age).TotalMilliseconds, DurableId.MaxRetention);
            Add(new(key, content, endpoint, ItemCipher.PublicKeyOf(assign.Body), deadline) { Attempt = assign.Attempt, Channel = channel });
        }
        else
        {
            context.Send(sender, new QueuePacket.WorkReport(assign.Id, assign.Attempt, WorkStatus.Declined), channel);
        }
    }

    public void End() => Array.ForEach([.. _jobs.Values], job => Receivers.Cancel(job.Cancel));

    private void Add(Job job)
    {
        _jobs[job.Key] = job;
        _bytes += job.Content.Payload.Cost;
        if (!_slots.TryGetValue(job.Endpoint, out Slots? slots))
            _slots[job.Endpoint] = slots = new();
        if (slots.Running < job.Concurrency)
        {
            Start(job, slots);
            return;
        }

        job.Waiting = slots.Waiting.AddLast(job);
        Report(job, WorkStatus.Queued);
        context.Clock.Once(job, TimeSpan.FromMilliseconds(Math.Min(MaxWait.TotalMilliseconds, job.Deadline - context.Steady)), () =>
        {
            slots.Waiting.Remove(job.Waiting);
            Forget(job);
            Report(job, WorkStatus.Busy);
        });
    }

    private void Start(Job job, Slots slots)
    {
        slots.Running++;
        Report(job, WorkStatus.Accepted);
        Deadline expiry = context.SteadyDeadlines.Add(job.Deadline, () => Receivers.Cancel(job.Cancel));
        _ = receivers.DeliverAsync(job.Endpoint, job.Key.From, job.Content, job.Attempt, OnEnded, job.Cancel.Token);

        void OnEnded(Delivery delivery, SessionMessage.Reply reply)
        {
            context.SteadyDeadlines.Cancel(expiry);
            Forget(job);
            Finish(job, delivery, reply);
            slots.Running--;
            StartNext(job.Endpoint, slots);
        }
    }

    private void StartNext(Endpoint endpoint, Slots slots)
    {
        while (slots.Waiting.First?.Value is { } next)
        {
            slots.Waiting.RemoveFirst();
            next.Waiting = null;
            context.Clock.Cancel(next);
            if (receivers.Find(next.Content.Payload.Topic, isWork: true) == endpoint)
            {
                Start(next, slots);
                return;
            }

            Forget(next);
            Report(next, WorkStatus.Declined);
        }

        if (slots.Running == 0)
            _slots.Remove(endpoint);
    }

    private void Finish(Job job, Delivery delivery, SessionMessage.Reply reply)
    {
        if (Outcome.Of(delivery, reply) is { } outcome)
        {
            inbox.RecordWork(job.Key, outcome.State);
            inbox.SendReceipt(job.Key, job.Content.MessageId, job.SenderKey, outcome with { Attempts = job.Attempt }, job.Deadline);
        }
        else if (reply.Status is ReplyStatus.Busy or ReplyStatus.NoHandler)
        {
            Report(job, reply.Status == ReplyStatus.Busy ? WorkStatus.Busy : WorkStatus.Declined);
        }
        else
        {
            Report(job, WorkStatus.Failed, delivery.Decline?.RetryAfter ?? QueueContext.Backoff(job.Attempt), Outcome.ReasonOf(delivery, reply));
        }
    }

    private void Forget(Job job)
    {
        _jobs.Remove(job.Key);
        _bytes -= job.Content.Payload.Cost;
    }

    private void Report(Job job, WorkStatus status, TimeSpan retryAfter = default, string reason = "") => context.Send(
        job.Key.From,
        new QueuePacket.WorkReport(job.Key.Id, job.Attempt, status)
        {
            Concurrency = job.Concurrency, MaxAttempts = job.Endpoint.Options.MaxAttempts ?? 0, RetryAfter = retryAfter, Reason = reason,
        },
        job.Channel);

    private sealed class Slots
    {
        public int Running { get; set; }

        public LinkedList<Job> Waiting { get; } = [];
    }

    [SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and the application may keep its token.")]
    private sealed class Job(ItemKey key, MessageContent content, Endpoint endpoint, string senderKey, long deadline)
    {
        public ItemKey Key => key;

        public MessageContent Content => content;

        public Endpoint Endpoint => endpoint;

        public int Concurrency => endpoint is RequestHandler ? endpoint.Options.MaxConcurrency : 1;

        public string SenderKey => senderKey;

        public long Deadline => deadline;

        public CancellationTokenSource Cancel { get; } = new();

        /// <summary>Its place in the queue of a busy receiver; null once it has started.</summary>
        public LinkedListNode<Job>? Waiting { get; set; }

        /// <summary>The latest assignment. One that arrives during the run takes over its outcome.</summary>
        public int Attempt { get; set; }

        public QueueSessions.Channel? Channel { get; set; }
    }
}
