namespace PeerPigeon.Hub.Tests;

public sealed class KeepAliveScheduleTests
{
    [Fact]
    public void Checks_are_spread_over_the_interval_and_skip_ended_sessions()
    {
        KeepAliveSchedule turns = new();
        HubSession[] sessions = [.. Enumerable.Range(0, 105).Select(_ => new HubSession(NoSocket.Instance, unhandledLimit: 1))];
        foreach (HubSession session in sessions)
            turns.Add(session);

        List<HubSession> taken = [];
        for (var slice = 0; slice <= KeepAliveSchedule.Slices; slice++)
        {
            HubSession[] now = [.. turns.Take(session => session != sessions[0])];
            Assert.InRange(now.Length, 2, 4);
            taken.AddRange(now);
        }

        Assert.Equal(sessions[1..], taken.Take(104));
    }
}
