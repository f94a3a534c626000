using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using PeerPigeon.Bench.Processes;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Benchmarks;

/// <summary>A <c>nats-server</c> on loopback.</summary>
internal sealed class NatsServer : IAsyncDisposable
{
    private readonly TaskCompletionSource<string> _url = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TemporaryDirectory _keys = new();
    private readonly ChildProcess _process;

    private NatsServer(bool hasTls, string[] options)
    {
        string[] arguments = ["-a", "127.0.0.1", "-p", "-1", .. options, .. hasTls ? WriteCertificate() : []];
        _process = new(
            new("nats-server", arguments) { UseShellExecute = false, RedirectStandardError = true },
            onError: line =>
            {
                if (line.Split("client connections on ") is [_, var address])
                    _url.TrySetResult($"{(hasTls ? "tls" : "nats")}://{address}");
            });
    }

    /// <summary>Completes when it accepts clients.</summary>
    public Task<string> Url => _url.Task;

    public TimeSpan CpuTime => _process.Cpu;

    /// <summary>Starts the one on the <c>PATH</c>, and adds its version to the notes of the run.</summary>
    public static async Task<NatsServer> StartAsync(SectionRun run, bool hasTls, params string[] options)
    {
        string note = $"Compared with {(await Tool.VersionAsync("nats-server", run.Stop)).Replace(": v", " ", StringComparison.Ordinal)}.";
        if (!run.Notes.Contains(note))
            run.Notes.Add(note);
        return new(hasTls, options);
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _keys.Dispose();
    }

    /// <returns>The options that use it.</returns>
    private string[] WriteCertificate()
    {
        using X509Certificate2 certificate = SelfSigned.Create();
        using RSA key = certificate.GetRSAPrivateKey()!;
        string path = Path.Combine(_keys.Path, "server.pem");
        File.WriteAllLines(path, [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);

        // The default of two seconds for the handshake fails on a busy machine.
        string config = Path.Combine(_keys.Path, "server.conf");
        File.WriteAllText(config, $"tls {{ cert_file: '{path}', key_file: '{path}', timeout: 60 }}\n");
        return ["-c", config];
    }
}
