using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Hub;
using PeerPigeon.Cli.NodeApi;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Dashboard;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Cli.Demo;

/// <summary>Runs <c>pigeon demo</c>: a hub, eleven peers and the demo scenario in one process.</summary>
internal static class DemoVerb
{
    // Shorten the fallback delays, because the default ten seconds is too long to watch. Peers in one process need no WebRTC.
    private static readonly Config FastFallback = HoconConfig.Parse(
        "peerpigeon { fallback { delay = 2 s, return-dwell = 1500 ms }, links = [direct] }");

    // Browsers support only WebRTC.
    private static readonly Config WithBrowsers = HoconConfig.Parse("peerpigeon.links = [direct, webrtc]").WithFallback(FastFallback);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    public static async Task<int> RunAsync(DemoArguments arguments, CliEnvironment env)
    {
        using StopSignals signals = new(env.Time);

        // The peer that users can play with needs a state directory to own documents.
        DirectoryInfo? state = arguments.HttpPort is null ? null : Directory.CreateTempSubdirectory("pigeon-demo-");
        try
        {
            return await signals.RunAsync(() => RunAsync(arguments, state?.FullName, env, signals));
        }
        finally
        {
            Delete(state);
        }
    }

    private static async Task<int> RunAsync(DemoArguments arguments, string? statePath, CliEnvironment env, StopSignals signals)
    {
        using StderrLog log = new(env.Error, arguments.Verbose);
        using var telemetry = Telemetry.Start(Environment.GetEnvironmentVariable);
        Config overlay = ConfigOverlay.Read("demo", arguments.Config, arguments.Verbose, env.Error)
            .WithFallback(arguments.NpmDirectory is null ? FastFallback : WithBrowsers);
        await using LineWriter output = new(env.Out);
        Action<MeshOptions>[] options = [.. DemoScript.Roles.Select(Options)];
        options[0] += mesh => mesh.StatePath = statePath;
        await using PeerHost host = await PeerHost.StartAsync("demo", arguments.Config, overlay, log, [.. options]);
        DemoPeer[] peers = [.. DemoScript.Roles.Zip(host.Meshes, (role, mesh) => new DemoPeer(role.Name, role.Home, mesh))];

        using MeshCommands commands = new(peers[0].Mesh, env.Time);
        using MeshEventLines events = new(peers[0].Mesh, env.Time);
        using NodeApiEndpoints api = new(peers[0].Mesh, commands, events, env.Time);
        HubServer hub = await HubVerb.StartAsync(
            "demo",
            "--http",
            [$"http://127.0.0.1:{arguments.HttpPort ?? 0}"],
            arguments.Config,
            arguments.HttpPort is null ? new() { Config = overlay, Logging = log.Configure } : new()
            {
                Config = overlay,
                Logging = log.Configure,
                Services = services => services.AddPeerPigeonApiDescription().AddPeerPigeonHub()
                    .AddDashboard(page =>
                    {
                        page.Mesh = peers[0].Mesh;
                        page.Neighbourhood = peers.ToDictionary(peer => peer.Name, peer => peer.Mesh);
                        page.PeerPackageDirectory = arguments.NpmDirectory ?? page.PeerPackageDirectory;
                    }),
                Endpoints = host =>
                {
                    api.MapDescription(host);
                    api.Map(host);
                    host.MapPeerPigeonDashboard();
                    ((IApplicationBuilder)host).UseDashboardNotFoundPage();
                },
            },
            cluster: null,
            signals.Stopping);

        Task<bool> play;
        await using (IDemoView view = View(arguments, env, output))
        {
            play = RunScenarioAsync(arguments, env, peers, hub.Urls[0], view, signals.Stopping);
            await VerbLifetime.FirstAsync(output, play, signals.Stopping);
        }

        await host.DisconnectAllAsync();
        await VerbLifetime.WithinAsync(StopTimeout, hub.StopAsync());
        return signals.ExitCode ?? (await play ? ExitCodes.Success : ExitCodes.CheckFailed);
    }

    private static async Task<bool> RunScenarioAsync(
        DemoArguments arguments, CliEnvironment env, DemoPeer[] peers, string hub, IDemoView view, CancellationToken stop)
    {
        long start = env.Time.GetTimestamp();
        bool stays = arguments.Seconds is not null || IsInteractive(arguments, env);
        DemoScenario scenario = new(
            peers, new DemoDeliveryChecker(peers), IsInteractive(arguments, env) ? DemoPace.Interactive : DemoPace.ForPipes, env.Time);
        view.Ready(hub, peers, arguments.HttpPort is not null);
        foreach (DemoPeer peer in peers)
            await peer.Mesh.ConnectAsync(new(HubTextView.WebSocket(hub)), stop);

        var passed = true;
        await foreach (DemoStep step in scenario.RunAsync(stop))
        {
            view.OnStep(step);
            passed &= step.Passed;
        }

        view.OnFinished(passed, stays);
        if (passed && stays)
        {
            TimeSpan left = arguments.Seconds is { } seconds
                ? TimeSpan.FromSeconds(seconds) - env.Time.GetElapsedTime(start)
                : Timeout.InfiniteTimeSpan;
            if (left == Timeout.InfiniteTimeSpan || left > TimeSpan.Zero)
                await Task.Delay(left, env.Time, stop);
        }

        return passed;
    }

    private static void Delete(DirectoryInfo? state)
    {
        try
        {
            state?.Delete(recursive: true);
        }
        catch (IOException)
        {
            // A stop that has timed out leaves files open. The system clears its temporary folder.
        }
    }

    private static bool IsInteractive(DemoArguments arguments, CliEnvironment env) => env.OutIsTerminal && !arguments.Json;

    private static IDemoView View(DemoArguments arguments, CliEnvironment env, LineWriter output) =>
        arguments.Json ? new DemoJsonView(output, env.Time)
        : env.OutIsTerminal ? new DemoTableView(env.Out, env.Time)
        : new DemoPlainView(output);

    private static Action<MeshOptions> Options((string Name, Protocol.NetworkName Home) role) => mesh =>
    {
        mesh.Name = role.Name;
        mesh.NetworkName = role.Home.Value;
    };
}
