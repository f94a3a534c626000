namespace PeerPigeon.WebRtc;

/// <summary>Reports an endpoint's warnings to the application, each distinct text once. Thread-safe.</summary>
/// <param name="host">The application's callback, or null.</param>
/// <param name="counters">Counts faults.</param>
internal sealed class TroubleLog(Action<string>? host, RtcCounters counters)
{
    /// <summary>The most distinct warnings that are reported; further ones are dropped.</summary>
    private const int MaxTroubles = 64;

    private readonly HashSet<string> _told = new(StringComparer.Ordinal);

    /// <summary>Reports a warning, unless it was reported before.</summary>
    public void Tell(string trouble)
    {
        lock (_told)
        {
            if (_told.Count >= MaxTroubles || !_told.Add(trouble))
                return;
        }

        try
        {
            host?.Invoke(trouble);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            counters.LastFault = e;
        }
    }

    /// <summary>Counts and reports an unexpected exception.</summary>
    public void Count(Exception fault)
    {
        counters.Faults++;
        counters.LastFault = fault;
        Tell($"a fault ended a WebRTC connection: {fault}");
    }
}
