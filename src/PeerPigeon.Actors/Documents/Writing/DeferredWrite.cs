namespace PeerPigeon.Actors.Documents;

/// <summary>An internal write of the store. It waits in the same queue as the application's writes to that name.</summary>
/// <param name="Name">The name that is written.</param>
/// <param name="Run">Executes the write, and passes its reply to the callback.</param>
internal sealed record DeferredWrite(string Name, Action<Action<object>> Run) : StorageProtocol.IWrite;
