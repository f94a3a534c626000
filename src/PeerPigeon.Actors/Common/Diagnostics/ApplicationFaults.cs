namespace PeerPigeon.Actors.Common;

/// <summary>Shows a test in virtual time the exceptions of the application's handlers, whatever the log level.</summary>
internal static class ApplicationFaults
{
    /// <summary>Gets each exception on this thread, and whether its message's sender learns of it.</summary>
    [field: ThreadStatic]
    public static Action<Exception, bool>? Observer { get; set; }

    public static void Report(Exception error, bool isAnswered = false) => Observer?.Invoke(error, isAnswered);
}
