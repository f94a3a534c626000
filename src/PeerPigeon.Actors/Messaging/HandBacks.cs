using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The messages of subscription groups that this peer hands back in one session, until their publisher has acknowledged that.</summary>
internal sealed class HandBacks(ServerSession session)
{
    private readonly Queue<long> _unsentIds = [], _sentSegments = [];

    public void Add(SessionMessage.GroupReceipt receipt)
    {
        RemoveAcknowledged();
        _unsentIds.Enqueue(receipt.Id);
    }

    public void OnTaken(SessionMessage? message, long segment)
    {
        if (message is not SessionMessage.GroupReceipt receipt || !_unsentIds.TryPeek(out long id) || id != receipt.Id)
            return;
        _unsentIds.Dequeue();
        _sentSegments.Enqueue(segment);
    }

    public int CountUnacknowledged()
    {
        RemoveAcknowledged();
        return _unsentIds.Count + _sentSegments.Count;
    }

    private void RemoveAcknowledged()
    {
        while (_sentSegments.TryPeek(out long segment) && segment <= session.Acknowledged)
            _sentSegments.Dequeue();
    }
}
