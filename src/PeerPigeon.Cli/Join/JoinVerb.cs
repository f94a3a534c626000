using Akka.Configuration;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;

namespace PeerPigeon.Cli.Join;

/// <summary>Runs <c>pigeon join</c>: hosts one peer until it is stopped.</summary>
internal static class JoinVerb
{
    public static async Task<int> RunAsync(JoinArguments arguments, CliEnvironment env)
    {
        using StopSignals signals = new(env.Time, service: env.Service);
        return await RunAsync(arguments, env, signals);
    }

    internal static Task<int> RunAsync(JoinArguments arguments, CliEnvironment env, StopSignals signals) => signals.RunAsync(async () =>
    {
        using StderrLog log = new(env.Error, arguments.Verbose);
        using var telemetry = Telemetry.Start(Environment.GetEnvironmentVariable);
        Config overlay = arguments.Link.ApplyTo(ConfigOverlay.Read("join", arguments.Config, arguments.Verbose, env.Error));
        if (arguments.UploadLimit is { } limit)
            overlay = HoconConfig.Parse($"peerpigeon.stream.max-rate = {limit}").WithFallback(overlay);
        await using PeerHost host = await PeerHost.StartAsync("join", arguments.Config, overlay, log, mesh =>
        {
            if (arguments.Network is { } network)
                mesh.NetworkName = network.Value;
            mesh.RequireManagedNetwork = arguments.RequiresManaged;
            mesh.Change(options => options with
            {
                Expose = [.. arguments.Expose], Forward = [.. arguments.Forward], ProgramConnects = true, AddsToSavedHubs = true,
            });
            mesh.SignalingUrl = arguments.Hub;
            mesh.LanDiscovery = arguments.Lan;
            mesh.SignalingUrls = arguments.OtherHubs;
            if (arguments.HubToken is not null)
                mesh.HubTokenProvider = arguments.HubToken;
            if (!arguments.AllowFallback)
                mesh.AllowGlobalFallback = false;
            mesh.Unlisted = arguments.Unlisted;
            mesh.PeerId = arguments.PeerId;
            mesh.Name = arguments.Name;
            foreach ((string key, string value) in arguments.Tags)
                mesh.Tags[key] = value;
            mesh.SetSecrets(arguments.NetworkKey?.ToText(), arguments.NetworkSecret, arguments.Invitation);
            mesh.StatePath = arguments.StatePath;
            mesh.NodeType = arguments.NodeType;
            mesh.IsTemporary = arguments.IsTemporary;
            mesh.Buckets = arguments.Buckets;
            mesh.MaxPeers = arguments.MaxPeers;
            mesh.MinPeers = arguments.MinPeers;
        });
        JoinCommand.CheckLan(arguments, usesLan: host.Meshes[0].GetStatus().LanPeerCount is not null);
        using IdleMemoryTrimmer? memory = host.Meshes[0].GetStatus().NodeType == NodeType.Leaf ? IdleMemoryTrimmer.ForLeaf(env.Time) : null;
        bool quit = await new JoinSession(host.Meshes[0], arguments, env, log.Configure, host.System).RunAsync(signals.Stopping);
        return signals.ExitCode ?? (quit ? ExitCodes.Success : ExitCodes.Failed);
    });
}
