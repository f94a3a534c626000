using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Limits the running handlers of a whole host. The meshes with waiting work take turns, round-robin. Thread-safe.</summary>
/// <remarks>
/// A handler that waits for a reply or a receipt lends its turn to a handler that could send it. Otherwise all turns could wait for work that needs
/// one. Messages do not wait here, but in the bounded queues of their handlers, each of which requests one turn at a time.
/// </remarks>
internal sealed class HandlerTurns(int limit)
{
    /// <summary>Takes the place of a topic in a loan to the receivers of durable messages.</summary>
    public const string Receipts = "";

    private readonly Lock _gate = new();
    private readonly LinkedList<MeshTurns> _line = [];
    private readonly Dictionary<string, Loans> _loans = new(Topics.Comparer);
    private int _running;
    private long _ended;

    /// <summary>While all turns are taken, the number of those that have ever ended; otherwise null.</summary>
    public long? EndedWhileFull
    {
        get
        {
            lock (_gate)
                return _running >= limit ? _ended : null;
        }
    }

    // No mesh gets all turns, so that one whose handlers hang does not stop the others.
    private int LimitOfMesh => Math.Max(1, limit - 1);

    public Turn Request(MeshTurns mesh, string? pattern)
    {
        Turn turn = new(this, mesh, pattern);
        lock (_gate)
        {
            if (mesh.IsClosed)
                return turn;
            mesh.Waiting.Add(turn);
            if (mesh.Waiting.Count == 1)
                _line.AddLast(mesh);
            GrantFreeTurns();
            if (!turn.IsGranted && _loans.FirstOrDefault(topic => topic.Value.HasSpare && Serves(turn, topic.Key)).Value is { } loans)
                Grant(turn, loans);
        }

        return turn;
    }

    /// <summary>Ends a turn, or the wait for it. A second call does nothing.</summary>
    public void Release(Turn turn)
    {
        lock (_gate)
        {
            StopWaiting(turn);
            bool wasHeld = turn.Mesh.Held.Remove(turn);
            if (!wasHeld)
                return;
            if (turn.BorrowedFrom is { } loans)
            {
                loans.Borrowers--;
                Settle(loans);
                return;
            }

            _running--;
            _ended++;
            turn.Mesh.Running--;
            GrantFreeTurns();
        }
    }

    /// <summary>Lets one handler of a topic run in the place of a waiting one, until the result is disposed.</summary>
    /// <returns>Null if the turn has ended, as it has for work that outlives its handler.</returns>
    public IDisposable? Lend(Turn turn, string topic)
    {
        lock (_gate)
        {
            if (!turn.Mesh.Held.Contains(turn))
                return null;
            if (!_loans.TryGetValue(topic, out Loans? loans))
            {
                loans = new(topic);
                _loans[topic] = loans;
            }

            loans.Lenders[turn] = loans.Lenders.GetValueOrDefault(turn) + 1;
            Settle(loans);
            return new Loan(this, loans, turn);
        }
    }

    /// <summary>Takes back all turns of a mesh that has ended, also from handlers that ignore their token.</summary>
    public void Close(MeshTurns mesh)
    {
        lock (_gate)
        {
            mesh.IsClosed = true;
            Array.ForEach([.. mesh.Waiting, .. mesh.Held], Release);
        }
    }

    private static bool Serves(Turn turn, string topic) =>
        turn.Pattern is null ? topic == Receipts : topic != Receipts && Topics.Matches(turn.Pattern, topic);

    private void GrantFreeTurns()
    {
        while (_running < limit && _line.FirstOrDefault(waiting => waiting.Running < LimitOfMesh) is { } mesh)
        {
            _running++;
            mesh.Running++;
            Grant(mesh.Waiting[0], loans: null);
        }
    }

    // The mesh moves to the end of the line.
    private void Grant(Turn turn, Loans? loans)
    {
        MeshTurns mesh = turn.Mesh;
        mesh.Waiting.Remove(turn);
        _line.Remove(mesh);
        if (mesh.Waiting.Count > 0)
            _line.AddLast(mesh);

        loans?.Borrowers += 1;
        mesh.Held.Add(turn);
        turn.OnGranted(loans);
    }

    private void StopWaiting(Turn turn)
    {
        bool wasWaiting = turn.Mesh.Waiting.Remove(turn);
        if (wasWaiting && turn.Mesh.Waiting.Count == 0)
            _line.Remove(turn.Mesh);
    }

    private void Settle(Loans loans)
    {
        while (loans.HasSpare && _line.SelectMany(mesh => mesh.Waiting).FirstOrDefault(waiting => Serves(waiting, loans.Topic)) is { } turn)
            Grant(turn, loans);
        if (loans is { Lenders.Count: 0, Borrowers: 0 })
            _loans.Remove(loans.Topic);
    }

    private void Recall(Loans loans, Turn lender)
    {
        lock (_gate)
        {
            loans.Lenders[lender]--;
            if (loans.Lenders[lender] == 0)
                loans.Lenders.Remove(lender);
            Settle(loans);
        }
    }

    /// <summary>The turns that are lent for one topic.</summary>
    internal sealed class Loans(string topic)
    {
        public string Topic => topic;

        /// <summary>The number of calls for which each turn waits.</summary>
        public Dictionary<Turn, int> Lenders { get; } = [];

        public int Borrowers { get; set; }

        public bool HasSpare => Borrowers < Lenders.Count;
    }

    private sealed class Loan(HandlerTurns host, Loans loans, Turn lender) : IDisposable
    {
        public void Dispose() => host.Recall(loans, lender);
    }
}
