namespace PeerPigeon.Actors.Common;

/// <summary>Gives a mesh's date to types of other assemblies, which take a <see cref="TimeProvider"/> and start no timers.</summary>
internal sealed class WallClockProvider(Func<DateTimeOffset> wallClock) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => wallClock();
}
