using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Calls that write one name, one after another: each builds upon what the one before has made durable. Other names do not wait.</summary>
/// <param name="run">Carries out a call whose turn has come, and calls what it gets with the answer.</param>
internal sealed class WriteTurns(Action<IWrite, Action<object>> run)
{
    private readonly Dictionary<string, Turns> _names = new(StringComparer.Ordinal);

    /// <summary>Carries a call out, now or when those before it have ended.</summary>
    public void Add(string name, IWrite call, Action<object> reply)
    {
        if (!_names.TryGetValue(name, out Turns? turns))
            _names[name] = turns = new();
        turns.Waiting.Enqueue((call, reply));
        GoOn(name, turns);
    }

    /// <summary>Nothing is carried out any more: whoever waits is told.</summary>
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

    // Thousands of calls may end at once. They follow each other in this loop: one within another they would need a stack without end.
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

        /// <summary>Whether calls are being carried out just now.</summary>
        public bool IsGoingOn { get; set; }
    }
}
