using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.AspNetCore;

/// <summary>Converts any exception to an error code and a message, so that no stack trace reaches a user.</summary>
internal static class Faults
{
    public static (string Code, string Message) Describe(Exception fault) => fault switch
    {
        MeshException known => (known.Code, known.Message),
        OperationCanceledException => (MeshErrors.NotConnected, "the peer is shutting down; the command was cancelled, but may have taken effect"),
        OutOfMemoryException => (MeshErrors.Internal, $"the command ran out of memory (OutOfMemoryException); {HeapGuard.Remedy}"),
        _ => (MeshErrors.Internal, Printable.Of($"{fault.GetType().Name}: {fault.Message}")),
    };
}
