using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Tracks whether this peer has caught up with the network's documents, and the callers that wait for it.</summary>
/// <param name="bucket">Exposes the state.</param>
/// <param name="timeout">How long to wait without progress.</param>
/// <param name="admission">Null outside a managed network.</param>
internal sealed class CatchUp(StorageMemory memory, BucketState bucket, TimeSpan timeout, IActorClock clock, OwnAdmission? admission)
{
    private readonly List<IActorRef> _waiting = [];

    /// <summary>Raised when <see cref="HasCompared"/> has become true.</summary>
    public event Action? Reached;

    public event Action? StateChanged;

    public CatchUpState State
    {
        get => bucket.CatchUp;
        private set
        {
            if (bucket.CatchUp == value)
                return;
            bucket.CatchUp = value;
            StateChanged?.Invoke();
        }
    }

    /// <summary>Whether this run has compared with enough members, as <see cref="CatchUpSources"/> decides.</summary>
    public bool HasCompared { get; private set; }

    /// <summary>When entries last arrived, or catching up began.</summary>
    public MonotonicTime ProgressAt { get; private set; } = clock.Now;

    /// <summary>Starts the timeout, after the documents are loaded or the peer has joined its network.</summary>
    public void Begin()
    {
        if (State == CatchUpState.TimedOut)
            State = CatchUpState.Pending;
        OnProgress();
        if (memory.IsAlone)
            OnAlone();
        GiveUpIfRemoved();
    }

    /// <summary>Ends the wait of a removed member, with which no other one compares.</summary>
    public void GiveUpIfRemoved()
    {
        if (admission?.State == MeshRoster.Admission.Removed)
            Reach(CatchUpState.TimedOut);
    }

    /// <summary>Restarts the timeout, because entries arrived and more may follow.</summary>
    public void OnProgress()
    {
        ProgressAt = clock.Now;
        if (State == CatchUpState.Pending)
            clock.Once(this, timeout, () => Reach(CatchUpState.TimedOut));
    }

    /// <summary>The hub reports no other member.</summary>
    public void OnAlone() => Reach(CatchUpState.Alone);

    /// <summary>Requires a new comparison, because an entry was lost from the disk and a missing document may therefore exist.</summary>
    public void OnLost() => HasCompared = false;

    public void OnCompared()
    {
        HasCompared = true;
        Reach(CatchUpState.Compared);
        Reached?.Invoke();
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
            State = state;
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
