using System.Text;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>Detects whether a legacy peer has received a direct message.</summary>
/// <remarks>
/// A legacy peer does not acknowledge messages, but it responds to every DHT query on its link, and a link preserves order. So each message is
/// followed by a query for an unused key, and the response proves that the message arrived.
/// </remarks>
internal sealed class LegacyReceipts
{
    private readonly MeshContext _mesh;
    private readonly RemoteEnd _remote;
    private readonly LinkOutput _output;
    private readonly IActorRef _router;
    private readonly IActorClock _clock;
    private readonly Queue<FrameId> _unproven = [];

    /// <summary>Creates the tracker with no pending receipts.</summary>
    /// <param name="mesh">Provides the local id and the limit on pending receipts.</param>
    /// <param name="remote">The legacy peer.</param>
    /// <param name="output">Sends the message and the query.</param>
    /// <param name="router">Is notified of each receipt.</param>
    public LegacyReceipts(MeshContext mesh, RemoteEnd remote, LinkOutput output, IActorRef router, IActorClock clock)
    {
        _mesh = mesh;
        _remote = remote;
        _output = output;
        _router = router;
        _clock = clock;
        // If a message was dropped from the queue, the response to its query proves nothing.
        output.Shed += _unproven.Clear;
    }

    /// <summary>Sends a message followed by the query. A native peer sends acknowledgements, so it gets no query.</summary>
    public void Send(ReadOnlyMemory<byte> utf8, FrameId message)
    {
        if (!_output.Send(utf8, isControl: false) || _remote.IsNative)
            return;
        if (_unproven.Count >= _mesh.Settings.Router.PendingDirect)
            _unproven.Dequeue();
        _unproven.Enqueue(message);
        var request = message.ToString();
        _output.Send(
            new DhtMessage.Query(DhtKey.Plain(_remote.Network, request), request).Encode(_mesh.Self, _clock.UnixTime), isControl: false);
    }

    /// <summary>
    /// If this is the response to a receipt query, reports that message as received and returns true. Older pending messages are discarded
    /// unreported.
    /// </summary>
    public bool TryTake(DhtMessage.Response answer)
    {
        if (!FrameId.TryParse(Encoding.UTF8.GetBytes(answer.Request), out FrameId message) || !_unproven.Contains(message))
            return false;
        while (_unproven.Dequeue() != message)
        {
        }

        _router.Tell(new NetworkRouterProtocol.MessageReceived(_remote.Id, message));
        return true;
    }
}
