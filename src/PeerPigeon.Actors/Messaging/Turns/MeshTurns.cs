namespace PeerPigeon.Actors.Messaging;

/// <summary>The place of one mesh at the <see cref="HandlerTurns"/> of its host, whose lock guards its state.</summary>
internal sealed class MeshTurns(HandlerTurns host)
{
    public HandlerTurns Host => host;

    /// <summary>Its requests, the oldest first.</summary>
    public List<Turn> Waiting { get; } = [];

    /// <summary>Its granted turns, including borrowed ones.</summary>
    public List<Turn> Held { get; } = [];

    /// <summary>How many of its turns count against the limit.</summary>
    public int Running { get; set; }

    public bool IsClosed { get; set; }

    /// <summary>Requests a turn for a request or a publication. It is granted at once if one is free, and never after the mesh has ended.</summary>
    public Turn Request(string pattern) => host.Request(this, pattern);

    /// <summary>Like <see cref="Request"/>, for a durable message or a batch of them.</summary>
    public Turn RequestForDurable() => host.Request(this, pattern: null);

    /// <inheritdoc cref="HandlerTurns.Close" />
    public void Close() => host.Close(this);
}
