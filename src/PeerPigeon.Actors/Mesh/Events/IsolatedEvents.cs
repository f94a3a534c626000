using System.Runtime.ExceptionServices;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Raises an event so that a handler that throws does not keep it from the later ones.</summary>
internal static class IsolatedEvents
{
    /// <summary>Calls every handler, and then throws what they threw, for the caller to log.</summary>
    public static void Raise<T>(this EventHandler<T>? handlers, object sender, T data)
    {
        List<Exception>? errors = null;
        foreach (EventHandler<T> handler in Delegate.EnumerateInvocationList(handlers))
        {
            try
            {
                handler(sender, data);
            }
            catch (Exception error)
            {
                errors ??= [];
                errors.Add(error);
            }
        }

        if (errors is not null)
            ExceptionDispatchInfo.Throw(errors is [var only] ? only : new AggregateException(errors));
    }
}
