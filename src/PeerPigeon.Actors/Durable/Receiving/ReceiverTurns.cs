using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.Actors.Durable;

/// <summary>Gets a turn under the limit of the host before an attempt begins, so that the wait costs a message neither attempts nor time.</summary>
/// <param name="onGranted">Called when a receiver has got the turn that it waited for. A turn that is not taken at once is returned.</param>
internal sealed class ReceiverTurns(QueueContext context, Action<Endpoint> onGranted)
{
    private readonly HashSet<Endpoint> _awaiting = [];
    private readonly Dictionary<Endpoint, Turn> _ready = [];
    private readonly List<Turn> _all = [];      // awaited, ready or taken

    /// <summary>Whether the receiver has a turn to take, or needs none. If not, it joins the host's line.</summary>
    public bool TryGet(Endpoint endpoint)
    {
        if (context.ReceivingEndpoints.Turns is not { } turns || !endpoint.TakesTurns || _ready.ContainsKey(endpoint))
            return true;
        if (_awaiting.Contains(endpoint))
            return false;

        Turn turn = turns.RequestForDurable();
        _all.Add(turn);
        if (turn.IsGranted)
        {
            Offer(endpoint, turn);
            return true;
        }

        _awaiting.Add(endpoint);
        _ = turn.WhenGrantedAsync(() => context.Clock.Next(() => OnGranted(endpoint, turn)));
        return false;
    }

    /// <returns>Null if the receiver needs none.</returns>
    public Turn? Take(Endpoint endpoint) => _ready.Remove(endpoint, out Turn? turn) ? turn : null;

    public void Release(Turn? turn)
    {
        if (turn is null)
            return;
        _all.Remove(turn);
        turn.Release();
    }

    public void End() => Array.ForEach([.. _all], Release);

    private void OnGranted(Endpoint endpoint, Turn turn)
    {
        _awaiting.Remove(endpoint);
        Offer(endpoint, turn);
        onGranted(endpoint);
    }

    private void Offer(Endpoint endpoint, Turn turn)
    {
        _ready[endpoint] = turn;
        context.Clock.Next(() =>
        {
            if (_ready.GetValueOrDefault(endpoint) == turn)
                Release(Take(endpoint));
        });
    }
}
