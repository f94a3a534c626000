namespace PeerPigeon.WebRtc;

/// <summary>Reports an endpoint's warnings to the application, each distinct text once. Thread-safe.</summary>
/// <param name="host">The application's callback, or null.</param>
/// <param name="counters">Counts faults.</param>
internal sealed class RtcWarningLog(Action<string>? host, RtcCounters counters)
{
    /// <summary>The most distinct warnings that are reported; further ones are dropped.</summary>
    private const int MaxWarnings = 64;

    private readonly HashSet<string> _reported = new(StringComparer.Ordinal);

    /// <summary>Reports a warning, unless it was reported before.</summary>
    public void Report(string warning)
    {
        lock (_reported)
        {
            if (_reported.Count >= MaxWarnings || !_reported.Add(warning))
                return;
        }

        ReportAgain(warning);
    }

    /// <summary>Reports a warning whose repetition the caller limits.</summary>
    public void ReportAgain(string warning)
    {
        try
        {
            host?.Invoke(warning);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            counters.LastFault = e;
        }
    }

    /// <summary>Counts and reports an unexpected exception.</summary>
    public void ReportFault(Exception fault)
    {
        counters.Faults++;
        counters.LastFault = fault;
        Report($"a fault ended a WebRTC connection: {fault}");
    }
}
