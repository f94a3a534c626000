using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;

namespace PeerPigeon.Tests;

/// <summary>The Tenants sample as a child process: a replica, or one of its commands.</summary>
internal sealed class TenantsProcess : IDisposable
{
    public static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(4);

    private const string Token = "a-secret-of-the-test", Listening = "Now listening on: ";

    private readonly Process _process;
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly HttpClient _http = new() { DefaultRequestHeaders = { { "Authorization", $"Bearer {Token}" } } };

    public TenantsProcess(string database, string hub, params string[] arguments)
    {
        DirectoryInfo output = new(AppContext.BaseDirectory);
        string program = Path.Combine("bin", output.Parent!.Name, output.Name, "Tenants.dll");
        ProcessStartInfo start = new("dotnet", [program, .. arguments])
        {
            WorkingDirectory = Repository.PathOf("docs/samples/Tenants"),
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["Urls"] = "http://127.0.0.1:0",
                ["AdminToken"] = Token,
                ["ConnectionStrings__Shop"] = database,
                ["PeerPigeon__SignalingUrl"] = hub,
                ["Logging__Console__FormatterName"] = "simple",
                ["Logging__Console__FormatterOptions__TimestampFormat"] = "HH:mm:ss.fff ",
                ["PeerPigeon__WebRtc__Bind"] = "127.0.0.1",
            },
        };
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => Lines.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => Lines.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public ConcurrentQueue<string> Lines { get; } = [];

    /// <summary>Its address, once it is ready.</summary>
    public string Url => _http.BaseAddress!.AbsoluteUri;

    /// <returns>The time from the start of the process until its readiness probe has passed.</returns>
    public async Task<TimeSpan> UntilReadyAsync()
    {
        string line = await Polling.UntilAsync(() => Task.FromResult(FindAddressLine()), HangGuard, "listening replica");
        _http.BaseAddress = new Uri(line.Trim()[Listening.Length..]);
        await Polling.UntilAsync(ProbeAsync, HangGuard, "ready replica");
        return Stopwatch.GetElapsedTime(_startedAt);
    }

    /// <returns>The body of the successful response.</returns>
    public async Task<string> CallAsync(HttpMethod method, string path)
    {
        using HttpRequestMessage request = new(method, path);
        using HttpResponseMessage response = await _http.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {response.StatusCode}\n{string.Join('\n', Lines.TakeLast(30))}");
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Sends SIGTERM, as an orchestrator does, and waits for the clean stop.</summary>
    public async Task StopAsync()
    {
        using Process kill = Process.Start("kill", _process.Id.ToString(CultureInfo.InvariantCulture));
        await UntilSucceededAsync();
    }

    public async Task UntilSucceededAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(HangGuard);
        Assert.True(_process.ExitCode == 0, $"exit code {_process.ExitCode}:\n{string.Join('\n', Lines.TakeLast(30))}");
    }

    public void Kill() => _process.Kill();

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
        _http.Dispose();
    }

    private string? FindAddressLine()
    {
        Assert.False(_process.HasExited, string.Join('\n', Lines));
        return Lines.FirstOrDefault(line => line.Contains(Listening, StringComparison.Ordinal));
    }

    private async Task<string?> ProbeAsync()
    {
        using HttpResponseMessage response = await _http.GetAsync("health/ready");
        if (response.StatusCode == HttpStatusCode.OK)
            return "ready";
        await Task.Delay(200);      // A probe visits every room.
        return null;
    }
}
