using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>Starts and observes what <c>pigeon hub --cluster</c> runs, on loopback.</summary>
internal static class TestServers
{
    public static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(90);

    // A test that blocks a connection must not have a process removed because the machine is slow.
    private const string Defaults =
        """
        akka { loglevel = INFO, stdout-loglevel = OFF, loggers = [] }
        akka.remote.retry-gate-closed-for = 200ms
        akka.cluster { seed-node-timeout = 1s, failure-detector.acceptable-heartbeat-pause = 60s }
        """;

    /// <summary>The options of the process at a port, with the members at others.</summary>
    public static HubClusterOptions At(int port, params int[] members) =>
        new() { Address = $"127.0.0.1:{port}", Members = [.. members.Select(member => $"127.0.0.1:{member}")] };

    public static Task<HubServer> StartAsync(HubClusterOptions cluster, string settings = "") => HubServer.StartAsync(
        new HubServerOptions { Urls = ["http://127.0.0.1:0"], Config = HoconConfig.Parse($"{Defaults}\n{settings}") }.WithCluster(cluster));

    public static async Task UntilAsync(Func<bool> holds)
    {
        using CancellationTokenSource timeout = new(HangGuard);
        while (!holds())
            await Task.Delay(50, timeout.Token);
    }

    public static Task UntilMembersAsync(HubServer server, int count) => UntilAsync(
        () => Akka.Cluster.Cluster.Get(server.System).State.Members.Count(member => member.Status == Akka.Cluster.MemberStatus.Up) >= count);

    /// <summary>The first matching event that is published after this call.</summary>
    public static Task<T> NextEventAsync<T>(ActorSystem system, Func<T, bool> matches)
    {
        TaskCompletionSource<T> seen = new(TaskCreationOptions.RunContinuationsAsynchronously);
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener<T>(matches, seen))), typeof(T));
        return seen.Task.WaitAsync(HangGuard);
    }

    /// <summary>The first log line with this text that is published after this call.</summary>
    public static async Task<string> NextLogAsync(ActorSystem system, string text) =>
        $"{(await NextEventAsync<Akka.Event.LogEvent>(system, line => $"{line.Message}".Contains(text, StringComparison.Ordinal))).Message}";

    public static int[] FreePorts(int count)
    {
        TcpListener[] listeners = [.. Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0))];
        foreach (TcpListener listener in listeners)
            listener.Start();
        int[] ports = [.. listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port)];
        foreach (TcpListener listener in listeners)
            listener.Dispose();
        return ports;
    }

    private sealed class Listener<T>(Func<T, bool> matches, TaskCompletionSource<T> seen) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (matches((T)message))
                seen.TrySetResult((T)message);
        }
    }
}
