using PeerPigeon.Actors;

namespace ChatService;

/// <summary>The most recent chat lines. Bounded, because any peer can add to it.</summary>
internal sealed class ChatLog
{
    /// <summary>The maximum number of lines; older ones are dropped.</summary>
    public const int MaxLines = 100;

    private readonly Lock _gate = new();
    private readonly Queue<ChatLine> _lines = new();

    public IReadOnlyList<ChatLine> Lines
    {
        get
        {
            lock (_gate)
                return [.. _lines];
        }
    }

    /// <summary>Thread-safe, because mesh events are raised on the thread pool.</summary>
    public void Add(MeshMessage message)
    {
        lock (_gate)
        {
            _lines.Enqueue(new(message.From.ToShortString(), message.Content.ToString(), message.NetworkName.Value));
            if (_lines.Count > MaxLines)
                _lines.Dequeue();
        }
    }
}
