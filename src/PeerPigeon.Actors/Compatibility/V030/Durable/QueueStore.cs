using Akka.Actor;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Compatibility.V030.QueueDocumentProtocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>
/// Reads and writes durable messages as the documents of version 0.3.0 (docs/internals/protocol.md, "Durable messages as documents").
/// </summary>
/// <remarks>The storage actor has the documents, so each operation is a request. Reads are answered in order.</remarks>
internal sealed class QueueStore(QueueContext context)
{
    /// <summary>The outcome of a message that was handled. Every other outcome is an error code.</summary>
    public const string Handled = "ok";

    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    private readonly Dictionary<Request, Action<object?>> _requests = [];
    private bool _isStarted;

    /// <summary>Raised with the state of each stored message from or to this peer, and again whenever that may have changed.</summary>
    public event Action<Snapshot>? Found;

    public event Action<PeerId, long>? ClockReported;

    public event Action<PeerId>? Compared;

    /// <summary>Whether this peer has been the sender or the addressee of such a document in this run.</summary>
    public bool IsUsed { get; private set; }

    public static string CodeOf(QueueState state) =>
        state == QueueState.Handled ? Handled : state is QueueState.Expired or QueueState.Cancelled ? MeshErrors.Expired : MeshErrors.BadContent;

    public static Outcome OutcomeOf(string code) => code switch
    {
        Handled => new(QueueState.Handled, Attempts: 1),
        MeshErrors.Expired => new(QueueState.Expired),
        MeshErrors.NoState => new(QueueState.Rejected, Cause: RejectionCause.NoState),
        _ => new(QueueState.Rejected, Reason: "the addressee's log has the details", Cause: RejectionCause.Content),
    };

    /// <param name="stored">The answer to <see cref="ListAll"/>; null to request it now.</param>
    public void Start(Snapshot[]? stored)
    {
        _isStarted = true;
        if (stored is null)
            Ask(new ListAll(), answer => Array.ForEach(answer as Snapshot[] ?? [], Raise));
        else
            Array.ForEach(stored, Raise);
    }

    public void On(IEvent received)
    {
        switch (received)
        {
            case Answered m:
                _requests.Remove(m.Request, out Action<object?>? then);
                then?.Invoke(m.Answer);
                break;
            case KeyChanged m when _isStarted && m.Network == context.Network: Review(m.Key); break;
            case MemberClock m when m.Network == context.Network: ClockReported?.Invoke(m.Member, m.Time); break;
            case MemberCompared m when m.Network == context.Network: Compared?.Invoke(m.Member); break;
        }
    }

    /// <summary>Raises <see cref="Found"/> for a message, as soon as the documents can be read.</summary>
    public void Review(QueueKey key) => Read(key, withContent: false, found =>
    {
        if (found is null)
            ReviewLater(key);
        else
            Raise(found);
    });

    public void ReviewLater(QueueKey key) => context.Clock.Once(key, RetryDelay, () => Review(key));

    /// <summary>Calls back with the state of a message, or with null if the documents cannot be read at the moment.</summary>
    public void Read(QueueKey key, bool withContent, Action<Snapshot?> then) =>
        Ask(new Inspect(key, withContent), answer => then(answer as Snapshot));

    /// <summary>Writes a document, and calls back with null once it is on the disk, or with the error.</summary>
    public void Write(QueueKey key, RawJson value, Grants? readers, Action<MeshProtocol.Refused?> then) =>
        Ask(new Put(key, value, readers), answer => then(answer as MeshProtocol.Refused));

    public void Delete(QueueKey key, Action<MeshProtocol.Refused?> then) => Ask(new Erase(key), answer => then(answer as MeshProtocol.Refused));

    public void Ask(IOperation operation, Action<object?> then)
    {
        Request request = new(context.Network, operation, context.Actor.Self);
        _requests[request] = then;
        context.Actor.Storage.Tell(request, ActorRefs.NoSender);
    }

    private void Raise(Snapshot found)
    {
        IsUsed = true;
        Found?.Invoke(found);
    }
}
