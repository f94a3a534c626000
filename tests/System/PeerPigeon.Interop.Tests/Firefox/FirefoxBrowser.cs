using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.NetworkInformation;
using PeerPigeon.Interop.Tests.Browser;

namespace PeerPigeon.Interop.Tests.Firefox;

/// <summary>
/// The installed Firefox, headless and with a temporary profile, shared by the tests of one class. It is driven over WebDriver BiDi,
/// because Playwright needs its own patched build of Firefox.
/// </summary>
public sealed class FirefoxBrowser : ITabBrowser, IAsyncLifetime
{
    private const string Listening = "WebDriver BiDi listening on ";

    private readonly ConcurrentQueue<string> _output = new();
    private readonly TaskCompletionSource<Uri> _address = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private DirectoryInfo? _home;
    private Process? _process;
    private BidiConnection? _bidi;
    private TabPage? _page;

    public async Task InitializeAsync()
    {
        if (BrowserSetup.MissingForFirefox is not null)
            return;      // every test is skipped
        string program = BrowserSetup.Firefox ?? throw new InvalidOperationException(BrowserSetup.NoFirefox);
        await NpmPackage.InstallAsync();
        _page = await TabPage.StartAsync();
        _home = Directory.CreateTempSubdirectory("pigeon-firefox-");
        _process = Start(program, _home);
        try
        {
            await ConnectAsync(_process).WaitAsync(TestTimeouts.Start);
        }
        catch (Exception failure) when (failure is TimeoutException or BrowserException)
        {
            throw new BrowserException($"{program} did not start: {failure.Message}\n{string.Join('\n', _output)}", failure);
        }
    }

    public async Task DisposeAsync()
    {
        if (_bidi is not null)
            await _bidi.DisposeAsync();
        if (_process is not null)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync().WaitAsync(TestTimeouts.End);
            _process.Dispose();
        }

        _home?.Delete(recursive: true);
        if (_page is not null)
            await _page.DisposeAsync();
    }

    async Task<IBrowserPage> ITabBrowser.OpenPageAsync() => await FirefoxPage.OpenAsync(_bidi!, _page!.Address).WaitAsync(TestTimeouts.Start);

    private static void WritePreferences(string profile)
    {
        string loopback = NetworkInterface.GetAllNetworkInterfaces().First(found => found.NetworkInterfaceType == NetworkInterfaceType.Loopback).Name;
        string preferences = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Firefox", "user.js"));
        File.WriteAllText(Path.Combine(profile, "user.js"), $"{preferences}user_pref(\"media.peerconnection.ice.force_interface\", \"{loopback}\");\n");
    }

    private Process Start(string program, DirectoryInfo home)
    {
        string profile = home.CreateSubdirectory("profile").FullName;
        WritePreferences(profile);
        ProcessStartInfo start = new(program, ["--headless", "--no-remote", "--profile", profile, "--remote-debugging-port", "0", "about:blank"])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Firefox also writes outside its profile, and refuses to run as root in a home directory that belongs to another user.
        foreach (string variable in (string[])["HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_RUNTIME_DIR", "TMPDIR"])
            start.Environment[variable] = home.FullName;
        start.Environment.Remove("XAUTHORITY");
        start.Environment["MOZ_CRASHREPORTER_DISABLE"] = "1";

        // Firefox aborts instead of opening a TCP connection to a public address. Release builds also need this to honor services.settings.server.
        start.Environment["MOZ_DISABLE_NONLOCAL_CONNECTIONS"] = "1";

        Process process = Process.Start(start)!;
        process.OutputDataReceived += OnOutput;
        process.ErrorDataReceived += OnOutput;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    private async Task ConnectAsync(Process process)
    {
        if (await Task.WhenAny(_address.Task, process.WaitForExitAsync()) != _address.Task)
            throw new BrowserException($"it exited with code {process.ExitCode}");
        _bidi = await BidiConnection.ConnectAsync(new(await _address.Task, "/session"));
        await _bidi.SendAsync("session.new", new { capabilities = new { } });
    }

    private void OnOutput(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is not { } text)
            return;
        _output.Enqueue(text);
        if (text.StartsWith(Listening, StringComparison.Ordinal))
            _address.TrySetResult(new(text[Listening.Length..]));
    }
}
