using System.ComponentModel.DataAnnotations.Schema;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>A row of the outbox. Query it like any entity, but change it only through <see cref="MeshOutbox{TContext}"/>.</summary>
public class OutboxMessage
{
    /// <summary>For Entity Framework Core and its proxies.</summary>
    protected internal OutboxMessage()
    {
    }

    /// <summary>The order in which the rows were inserted.</summary>
    public long Sequence { get; internal set; }

    /// <summary>Identifies the message, also after a restore. The receiver finds it in the deduplication key, after <c>outbox/</c>.</summary>
    public Guid Id { get; internal set; }

    /// <summary>The only network in which it is sent. For a private or managed network, this is the derived name that hubs see.</summary>
    public string Network { get; internal set; } = "";

    /// <summary>The addressee, such as <c>name:office</c>, <c>any:role:office</c> or <c>all:role:shop</c>.</summary>
    public string Addressee { get; internal set; } = "";

    /// <summary>The topic.</summary>
    public string Topic { get; internal set; } = "";

    /// <summary>The serialized value.</summary>
    public byte[] Payload { get; internal set; } = [];

    /// <summary>When it was added or renewed. For a scheduled message, when it is due.</summary>
    public DateTimeOffset CreatedAt { get; internal set; }

    /// <summary>Its <see cref="Actors.CallOptions.NotBefore"/>, if that was in the future; otherwise null.</summary>
    public DateTimeOffset? DueAt { get; internal set; }

    /// <summary>Its <see cref="Actors.CallOptions.OrderingKey"/>.</summary>
    public string? OrderingKey { get; internal set; }

    /// <summary>How far it has come.</summary>
    public OutboxState State { get; internal set; }

    /// <summary>How often it has been retried through the outbox.</summary>
    public int Retries { get; internal set; }

    /// <summary>Its id in the queue of the peer that has last enqueued it; otherwise, and for an event, null.</summary>
    public string? MessageId { get; internal set; }

    /// <summary>Why it has failed, keeps failing at its receiver, or cannot be enqueued yet; otherwise null.</summary>
    public string? Error { get; internal set; }

    /// <summary>The JSON of <see cref="StoredOptions"/>.</summary>
    internal string Options { get; set; } = "";

    /// <summary>The <see cref="RoomRows.Tag"/> of the room that has added it; null for a declared mesh.</summary>
    internal string? Room { get; set; }

    /// <summary>True if its room had just opened, and had not yet discarded the rows of a deleted predecessor; otherwise null.</summary>
    internal bool? IsEarly { get; set; }

    /// <summary>True for an event whose subscribers have their <see cref="DeliveryRow"/>; otherwise null.</summary>
    internal bool? IsSelected { get; set; }

    /// <summary>For a failed row, the attempts that its message has had. It is null while the mesh may still change the outcome.</summary>
    internal int? Attempts { get; set; }

    /// <summary>True if it has failed because it was rejected; otherwise null.</summary>
    internal bool? IsRejected { get; set; }

    /// <summary>Null if a release before 0.8.0 has saved it, until <see cref="FormerMessages"/> has filled the other nullable columns.</summary>
    internal int? Layout { get; set; } = OutboxSchema.Layout;

    /// <summary>The transaction in which it was added to its context, if any.</summary>
    [NotMapped]
    internal RowTransaction? Transaction { get; set; }
}

/// <summary>The state of a row of the outbox. A handled message has no row, unless it is a kept event. The values are stored.</summary>
public enum OutboxState
{
    /// <summary>It waits to be enqueued.</summary>
    Pending = 0,

    /// <summary>It waits for its receipt. The mesh has it, or for an event, its subscribers are selected.</summary>
    Enqueued = 1,

    /// <summary>It was rejected, is a dead letter, or is invalid. It waits to be retried or discarded.</summary>
    Failed = 2,

    /// <summary>It has been retried, and is about to become pending.</summary>
    Retrying = 3,

    /// <summary>It has been discarded, and is about to be cancelled and deleted.</summary>
    Discarding = 4,

    /// <summary>It becomes pending at its <see cref="OutboxMessage.CreatedAt"/>.</summary>
    Scheduled = 5,

    /// <summary>It is an event that no subscriber owes any more, and is kept for <see cref="MeshOutboxOptions.KeepEvents"/>.</summary>
    Handled = 6,
}
