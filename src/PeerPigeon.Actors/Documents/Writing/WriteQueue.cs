using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// Serializes writes to the same name, so that each builds on the durable result of the previous one. Different names run concurrently.
/// </summary>
/// <param name="run">Executes a write and passes its reply to the callback.</param>
internal sealed class WriteQueue(Action<IWrite, Action<object>> run)
{
    private readonly Dictionary<string, NameQueue> _names = new(StringComparer.Ordinal);

    /// <summary>Executes a write now, or after the earlier writes to its name.</summary>
    public void Add(string name, IWrite call, Action<object> reply)
    {
        if (!_names.TryGetValue(name, out NameQueue? queue))
        {
            queue = new();
            _names[name] = queue;
        }

        queue.Waiting.Enqueue((call, reply));
        Drain(name, queue);
    }

    /// <summary>Fails all queued writes.</summary>
    public void Refuse(MeshProtocol.Refused refused)
    {
        NameQueue[] all = [.. _names.Values];
        _names.Clear();
        foreach (NameQueue queue in all)
        {
            while (queue.Waiting.TryDequeue(out (IWrite, Action<object> Reply) call))
                call.Reply(refused);
        }
    }

    // Thousands of writes may complete synchronously. The loop avoids recursion, which would overflow the stack.
    private void Drain(string name, NameQueue queue)
    {
        if (queue.IsDraining)
            return;
        queue.IsDraining = true;
        while (!queue.IsBusy && queue.Waiting.TryDequeue(out (IWrite Call, Action<object> Reply) next))
        {
            queue.IsBusy = true;
            run(next.Call, answer =>
            {
                next.Reply(answer);
                queue.IsBusy = false;
                Drain(name, queue);
            });
        }

        queue.IsDraining = false;
        if (!queue.IsBusy && _names.GetValueOrDefault(name) == queue)
            _names.Remove(name);
    }

    private sealed class NameQueue
    {
        public Queue<(IWrite Call, Action<object> Reply)> Waiting { get; } = new();

        /// <summary>Whether a call is under way.</summary>
        public bool IsBusy { get; set; }

        /// <summary>Whether the dispatch loop is running; guards against re-entry.</summary>
        public bool IsDraining { get; set; }
    }
}
