namespace PeerPigeon.TestKit;

/// <summary>One entry of a run's fault schedule.</summary>
/// <param name="Subjects">The names of the processes or hubs that it hits.</param>
/// <param name="Inject">Begins the fault, and returns the handle that ends it.</param>
internal sealed record Fault(string[] Subjects, string Description, Func<IDisposable> Inject) : ScheduledFault(Subjects, Description)
{
    /// <summary>The subject of a fault that hits every link.</summary>
    public const string AllLinks = "all links";
}
