using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Serializes writes to the same name, so that each builds on the durable result of the previous one. Different names run concurrently.
/// </summary>
/// <param name="run">Executes a write and passes its reply to the callback.</param>
internal sealed class WriteTurns(Action<IWrite, Action<object>> run)
{
    private readonly Dictionary<string, Turns> _names = new(StringComparer.Ordinal);

    /// <summary>Executes a write now, or after the earlier writes to its name.</summary>
    public void Add(string name, IWrite call, Action<object> reply)
    {
        if (!_names.TryGetValue(name, out Turns? turns))
            _names[name] = turns = new();
        turns.Waiting.Enqueue((call, reply));
        GoOn(name, turns);
    }

    /// <summary>Fails all queued writes.</summary>
    public void Refuse(MeshProtocol.Refused refused)
    {
        Turns[] all = [.. _names.Values];
        _names.Clear();
        foreach (Turns turns in all)
        {
            while (turns.Waiting.TryDequeue(out (IWrite, Action<object> Reply) call))
                call.Reply(refused);
        }
    }

    // Thousands of writes may complete synchronously. The loop avoids recursion, which would overflow the stack.
    private void GoOn(string name, Turns turns)
    {
        if (turns.IsGoingOn)
            return;
        turns.IsGoingOn = true;
        while (!turns.IsBusy && turns.Waiting.TryDequeue(out (IWrite Call, Action<object> Reply) next))
        {
            turns.IsBusy = true;
            run(next.Call, answer =>
            {
                next.Reply(answer);
                turns.IsBusy = false;
                GoOn(name, turns);
            });
        }

        turns.IsGoingOn = false;
        if (!turns.IsBusy && _names.GetValueOrDefault(name) == turns)
            _names.Remove(name);
    }

    private sealed class Turns
    {
        public Queue<(IWrite Call, Action<object> Reply)> Waiting { get; } = new();

        /// <summary>Whether a call is under way.</summary>
        public bool IsBusy { get; set; }

        /// <summary>Whether the dispatch loop is running; guards against re-entry.</summary>
        public bool IsGoingOn { get; set; }
    }
}
