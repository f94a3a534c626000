using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Tracks whether this peer has caught up with the network's documents, and the callers that wait for it.</summary>
/// <param name="memory">Provides the members.</param>
/// <param name="bucket">Exposes the state.</param>
/// <param name="timeout">How long to wait without progress.</param>
/// <param name="clock">The clock.</param>
internal sealed class CatchUp(StorageMemory memory, BucketState bucket, TimeSpan timeout, IActorClock clock)
{
    // One member that has not caught up itself proves nothing; comparing with this many of them is enough.
    private const int EnoughNewcomers = 3;

    private readonly HashSet<PeerIdentity> _compared = [];
    private readonly List<IActorRef> _waiting = [];

    public CatchUpState State => bucket.CatchUp;

    /// <summary>Whether this run has compared with a member that had caught up itself, or with several that had not.</summary>
    public bool HasCompared { get; private set; }

    public bool HasComparedWith(PeerId member) => _compared.Contains(member);

    /// <summary>Starts the timeout, after the documents are loaded or the peer has joined its network.</summary>
    public void Begin()
    {
        if (State == CatchUpState.TimedOut)
            bucket.CatchUp = CatchUpState.Pending;
        OnProgress();
        if (memory.IsAlone)
            OnAlone();
    }

    /// <summary>Restarts the timeout, because entries arrived and more may follow.</summary>
    public void OnProgress()
    {
        if (State == CatchUpState.Pending)
            clock.Once(this, timeout, () => Reach(CatchUpState.TimedOut));
    }

    /// <summary>The hub reports no other member.</summary>
    public void OnAlone() => Reach(CatchUpState.Alone);

    /// <summary>Requires a new comparison, because an entry was lost from the disk and a missing document may therefore exist.</summary>
    public void OnLost() => HasCompared = false;

    /// <inheritdoc cref="IComparisonHost.OnCompared" />
    public void OnCompared(PeerId other, bool isOtherSettled)
    {
        if (HasCompared)
            return;
        _compared.Add(other);
        if (!isOtherSettled && _compared.Count < EnoughNewcomers && !memory.Holders.Keys.All(HasComparedWith))
            return;
        HasCompared = true;
        _compared.Clear();
        Reach(CatchUpState.Compared);
    }

    /// <summary>Answers with the state once it is not pending, or after a time.</summary>
    public void Wait(IActorRef replyTo, TimeSpan within)
    {
        _waiting.Add(replyTo);
        if (State != CatchUpState.Pending)
            AnswerAll(new StorageProtocol.CaughtUp(State));
        else
            clock.Once(replyTo, within, () => Answer(replyTo, new StorageProtocol.CaughtUp(State)));
    }

    public void End(MeshProtocol.Refused refused)
    {
        clock.Cancel(this);
        AnswerAll(refused);
    }

    private void Reach(CatchUpState state)
    {
        if (State == CatchUpState.Pending || state == CatchUpState.Compared)
            bucket.CatchUp = state;
        AnswerAll(new StorageProtocol.CaughtUp(State));
    }

    private void AnswerAll(object answer)
    {
        foreach (IActorRef replyTo in _waiting.ToArray())
            Answer(replyTo, answer);
    }

    private void Answer(IActorRef replyTo, object answer)
    {
        clock.Cancel(replyTo);
        if (_waiting.Remove(replyTo))
            replyTo.Tell(answer);
    }
}
