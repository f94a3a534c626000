using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>
/// The outgoing messages of a server session. When the line is the bottleneck, it skips the replies that nobody waits for any more, sends refusals
/// first, and estimates the wait so that further requests can be refused.
/// </summary>
internal sealed class ReplyQueue(Func<MonotonicTime> clock)
{
    private const int Overhead = 64;
    private static readonly TimeSpan MinSample = TimeSpan.FromMilliseconds(250), MaxSample = TimeSpan.FromSeconds(10);

    private readonly Queue<(SessionMessage Message, int Bytes)> _urgent = [];
    private readonly Queue<(SessionMessage.Reply Reply, MonotonicTime Deadline)> _replies = [];
    private readonly HashSet<long> _cancelled = [];
    private MonotonicTime _sampleStart;
    private long _sampleBytes;

    public long Bytes { get; private set; }

    /// <summary>How long a new reply would wait, at the rate of sending since the queue was last empty.</summary>
    public TimeSpan ExpectedWait
    {
        get
        {
            if (_replies.Count == 0 || _sampleBytes <= 0)
                return TimeSpan.Zero;

            TimeSpan sampled = clock() - _sampleStart;
            return sampled >= MinSample ? sampled * ((double)Bytes / _sampleBytes) : TimeSpan.Zero;
        }
    }

    public void AddUrgent(SessionMessage message, int bytes = 0)
    {
        _urgent.Enqueue((message, bytes + Overhead));
        Bytes += bytes + Overhead;
    }

    public void Add(SessionMessage.Reply reply, MonotonicTime deadline)
    {
        if (_replies.Count == 0)
        {
            _sampleStart = clock();
            _sampleBytes = 0;
            _cancelled.Clear();
        }

        _replies.Enqueue((reply, deadline));
        Bytes += reply.Body.Length + Overhead;
    }

    public void Cancel(long id)
    {
        if (_cancelled.Count < _replies.Count)
            _cancelled.Add(id);
    }

    public SessionMessage? Take()
    {
        if (_urgent.TryDequeue(out (SessionMessage Message, int Bytes) urgent))
        {
            Bytes -= urgent.Bytes;
            return urgent.Message;
        }

        while (_replies.TryDequeue(out (SessionMessage.Reply Reply, MonotonicTime Deadline) next))
        {
            MonotonicTime now = clock();
            Bytes -= next.Reply.Body.Length + Overhead;
            if (_cancelled.Remove(next.Reply.Id) || next.Deadline <= now)
                continue;
            _sampleBytes += next.Reply.Body.Length + Overhead;
            if (now - _sampleStart > MaxSample)
            {
                _sampleStart = now - ((now - _sampleStart) / 2);
                _sampleBytes /= 2;
            }

            return next.Reply;
        }

        return null;
    }
}
