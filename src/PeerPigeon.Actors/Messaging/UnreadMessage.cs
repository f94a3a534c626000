using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>A message of a subscription group, from its arrival until a reader takes it or it leaves this peer.</summary>
internal sealed class UnreadMessage(NetworkContext network, SessionMessage.GroupMessage message, Func<bool> isOrphaned)
{
    private volatile byte[]? _proof = message.Proof.IsEmpty ? null : message.Proof.ToArray();

    public NetworkContext Network => network;

    public string Group => message.Group;

    public TopicPayload Payload => message.Payload;

    /// <summary>Null if it came from its publisher.</summary>
    public GroupProofs.Origin? Origin { get; init; }

    /// <summary>Its publisher's signature, once that has arrived.</summary>
    public byte[]? Proof { get => _proof; set => _proof = value; }

    /// <summary>Whether the member that sent it has left, so that handing it back would lose it.</summary>
    public bool IsOrphaned => isOrphaned();

    /// <summary>Queues it for another subscription of its group. Any thread may call this.</summary>
    public bool TryPassOn(string pattern)
    {
        if (_proof is null || network.IsStopped)
            return false;
        Interlocked.Increment(ref network.QueuedPassOns);
        network.Outcomes.Add(new PassOn(this, pattern));
        return true;
    }

    /// <summary>To the messaging actor.</summary>
    public sealed record PassOn(UnreadMessage Message, string Pattern) : MessagingProtocol.ICall
    {
        public void Fail(MeshException error) => Message.Network.Context.ReportDropped($"group '{Message.Group}'", 1, error.Message);
    }
}
