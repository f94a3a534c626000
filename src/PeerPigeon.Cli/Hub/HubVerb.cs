using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Dashboard;
using PeerPigeon.Hub;
using PeerPigeon.Hub.Cluster;

namespace PeerPigeon.Cli.Hub;

/// <summary>Runs <c>pigeon hub</c> until the process is stopped.</summary>
internal static class HubVerb
{
    /// <summary>How long a hub may take to close its sessions and stop. Its internal timeouts are shorter.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(4);

    // A node that leaves a cluster first hands over its shards.
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(25);

    public static async Task<int> RunAsync(HubArguments arguments, CliEnvironment env)
    {
        using StopSignals signals = new(
            env.Time, timeout: arguments.Cluster is null ? null : LeaveTimeout + TimeSpan.FromSeconds(1), service: env.Service);
        return await signals.RunAsync(() => RunAsync(arguments, env, signals));
    }

    private static async Task<int> RunAsync(HubArguments arguments, CliEnvironment env, StopSignals signals)
    {
        using StderrLog log = new(env.Error, arguments.Verbose);
        using var telemetry = Telemetry.Start(Environment.GetEnvironmentVariable);
        using var memory = IdleMemoryTrimmer.ForHub(env.Time);
        await using LineWriter output = new(env.Out);
        Config overlay = ConfigOverlay.Read("hub", arguments.Config, arguments.Verbose, env.Error);
        IActorRef watcher = ActorRefs.Nobody;
        HubServerOptions options = new()
        {
            Config = arguments.Traversal.WithFallback(overlay).WithFallback(HubTraversalArguments.Defaults),
            Logging = log.Configure,
            Services = services =>
            {
                // A hub usually runs behind a proxy, whose clients look local.
                if (arguments.PageToken is not null)
                    services.AddDashboard(page => page.Token = arguments.PageToken);
                if (arguments.Tokens is { } tokens)
                    services.AddPeerPigeonHubTokens(tokens);
            },
            Endpoints = endpoints =>
            {
                if (arguments.PageToken is not null)
                    endpoints.MapPeerPigeonDashboard("/dashboard");
                // This runs before the server listens. Peers that wait for a restarting hub connect as soon as it does.
                watcher = StartWatcher(endpoints.ServiceProvider.GetRequiredService<ActorSystem>());
            },
        };
        IReadOnlyList<string> urls = arguments.Listen;
        while (true)
        {
            HubServer server = await StartAsync("hub", "--listen", urls, arguments.Config, options, arguments.Cluster, signals.Stopping);
            urls = server.Urls;      // a port that the system chose stays the same after a rejoin
            IHubView view = arguments.Json
                ? new HubJsonView(urls, server.Gate, output, env.Time)
                : new HubTextView(urls, server.Gate, arguments.Tokens is not null, output, env.Time);
            view.Ready();
            watcher.Tell(view);

            await VerbLifetime.FirstAsync(output, server.System.WhenTerminated, signals.Stopping);
            bool hasTerminated = server.System.WhenTerminated.IsCompleted;
            bool rejoins = hasTerminated && CoordinatedShutdown.Get(server.System).ShutdownReason is RejoinReason;
            await VerbLifetime.WithinAsync(arguments.Cluster is null ? StopTimeout : LeaveTimeout, server.StopAsync());
            if (hasTerminated && !rejoins)
            {
                throw new CliException(
                    ExitCodes.CheckFailed,
                    "pigeon hub: this process was cut off from its cluster, which continues without it; restart it to rejoin");
            }

            if (!rejoins || signals.Stopping.IsCancellationRequested)
                return signals.ExitCode ?? ExitCodes.Failed;
        }
    }

    /// <summary>Subscribes a <see cref="HubWatcher"/> to the events of a hub.</summary>
    public static IActorRef StartWatcher(ActorSystem system)
    {
        try
        {
            UndeliveredMessages.Watch(system);
            IActorRef watcher = system.ActorOf(HubWatcher.Props(), "watcher");
            system.EventStream.Subscribe(watcher, typeof(HubEvent));
            return watcher;
        }
        catch (InvalidOperationException) when (CoordinatedShutdown.Get(system).ShutdownReason is not null)
        {
            // The cluster is shutting this process down already. The caller reports that when the actor system has terminated.
            return ActorRefs.Nobody;
        }
    }

    /// <summary>Starts a hub. A failure becomes a one-line error that names the option to change.</summary>
    public static async Task<HubServer> StartAsync(
        string verb,
        string option,
        IReadOnlyList<string> urls,
        FileInfo? file,
        HubServerOptions options,
        HubClusterOptions? cluster,
        CancellationToken stop)
    {
        options = options with { Urls = urls };
        if (cluster is not null)
            options = WithCluster(verb, options, cluster);
        try
        {
            return await HubServer.StartAsync(options, stop);
        }
        catch (ConfigurationException refused)
        {
            throw ConfigOverlay.Refused(verb, file, refused);
        }
        catch (IOException refused) when (cluster is not null && refused.InnerException is RemoteTransportException)
        {
            throw ListenFault.ExplainCluster(cluster.Address, refused);
        }
        catch (Exception refused) when (ListenFault.Is(refused))
        {
            throw ListenFault.Explain(verb, option, string.Join(", ", urls), refused);
        }
    }

    // These errors are about the --cluster options, so they must not name the file of --config.
    private static HubServerOptions WithCluster(string verb, HubServerOptions options, HubClusterOptions cluster)
    {
        try
        {
            return options.WithCluster(cluster);
        }
        catch (ConfigurationException refused)
        {
            throw ConfigOverlay.Refused(verb, file: null, refused);
        }
    }
}
