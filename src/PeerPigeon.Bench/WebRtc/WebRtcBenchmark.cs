using PeerPigeon.Cli.Shell;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Bench.WebRtc;

/// <summary><c>bench webrtc</c>: runs the .NET cases for each socket type, then the Chromium cases.</summary>
internal static class WebRtcBenchmark
{
    public static async Task RunAsync(BenchArguments arguments, BenchView view, CancellationToken stop)
    {
        if (!Platform.UsesLinuxFeatures && arguments.Sockets is not (null or DatagramSocketKind.Plain))
            throw new CliException(ExitCodes.Failed, "pigeon bench: batched and segmented sockets need Linux; use --sockets plain");
        if (DtlsContext.Resolve(DtlsProvider.Auto) == DtlsProvider.Managed)
            view.Note("measuring the managed DTLS implementation, not OpenSSL");
        WebRtcPlan plan = WebRtcPlan.Of(arguments);
        DatagramSocketKind[] kinds = arguments.Sockets is { } one ? [one]
            : Platform.UsesLinuxFeatures ? [DatagramSocketKind.Segmented, DatagramSocketKind.Plain]
            : [DatagramSocketKind.Plain];
        await using (RemoteProcess remote = new())
        {
            foreach (DatagramSocketKind kind in kinds)
                await new DotnetCases(remote, kind, plan, view, stop).RunAsync();
        }

        if (arguments.Chromium)
            await ChromiumAsync(kinds[0], plan, view, stop);
    }

    private static async Task ChromiumAsync(DatagramSocketKind kind, WebRtcPlan plan, BenchView view, CancellationToken stop)
    {
        if (Chromium.Find() is not { } program)
        {
            view.Note("Chromium was not found, so its cases were skipped; install it (Debian: apt-get install chromium) or use --no-chromium");
            return;
        }

        await using PageServer server = await PageServer.StartAsync(stop);
        await using Chromium chromium = Chromium.Start(program, server.Page);
        await using RemotePage one = await server.PageAsync(chromium, 0, stop);
        await using RemotePage two = await server.PageAsync(chromium, 1, stop);
        await new ChromiumCases(chromium, one, two, kind, plan, view, stop).RunAsync();
    }
}
