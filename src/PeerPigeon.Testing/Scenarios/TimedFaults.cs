namespace PeerPigeon.TestKit;

/// <summary>Ends each injected fault after its time, or all of them at once. User scenarios and <c>pigeon sim</c> share it.</summary>
/// <param name="later">Runs an action after a delay in virtual time.</param>
internal sealed class TimedFaults(Action<TimeSpan, Action> later)
{
    private readonly List<Cleanup> _active = [];

    public void EndAfter(TimeSpan length, Action end)
    {
        Cleanup fault = new(end);
        _active.Add(fault);
        later(length, fault.Dispose);
    }

    public void EndAll()
    {
        foreach (Cleanup fault in _active.ToArray())
            fault.Dispose();
        _active.Clear();
    }
}
