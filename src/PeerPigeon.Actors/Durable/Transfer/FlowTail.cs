namespace PeerPigeon.Actors.Durable;

/// <summary>The spilled items of a flow. Each transfer reads them at its own pace, so they travel as if they were in memory.</summary>
/// <param name="Rows">Their positions.</param>
/// <param name="Read">Makes a new object for one of them, which is equal to the others by <see cref="QueueItem.InOrder"/>.</param>
internal sealed record FlowTail(QueueTail Rows, Func<RowPosition, QueueItem> Read);
