using System.Diagnostics;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Bench.WebRtc;

/// <summary>A headless Chromium process with a temporary profile. Disposing it removes both.</summary>
internal sealed class Chromium : IAsyncDisposable
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(2);
    private static readonly string[] Names = ["chromium", "chromium-browser", "google-chrome"];
    private static readonly string[] Flags =
    [
        "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync", "--disable-dev-shm-usage", "--disable-background-timer-throttling", "--disable-renderer-backgrounding",
        "--disable-backgrounding-occluded-windows",
        "--allow-loopback-in-peer-connection", "--disable-features=WebRtcHideLocalIpsWithMdns", "--use-fake-ui-for-media-stream",
        "--use-fake-device-for-media-stream", "--disable-popup-blocking",
    ];

    private readonly ChildProcess _process;
    private readonly string _profile;

    private Chromium(ChildProcess process, string profile)
    {
        _process = process;
        _profile = profile;
    }

    /// <summary>The last lines of its standard error.</summary>
    public string LastErrors => string.Join(" | ", _process.LastErrors);

    /// <summary>CPU time of all its processes; null if the platform does not report it.</summary>
    public TimeSpan? Cpu => ProcessTree.Cpu(_process.Id);

    /// <summary>The program on the PATH, or where its installer puts it; null if there is none.</summary>
    public static string? Find() =>
        Names.Select(name => InstalledProgram.Find(name))
        .Concat(InstalledPaths())
        .FirstOrDefault(File.Exists);

    /// <summary>Starts the browser with one page, which opens the other tabs.</summary>
    public static Chromium Start(string program, Uri page)
    {
        string profile = Directory.CreateTempSubdirectory("pigeon-bench-").FullName;
        AllowMedia(profile, page);
        ProcessStartInfo start = new(program, [.. Flags, $"--user-data-dir={profile}", page.AbsoluteUri])
        {
            UseShellExecute = false, RedirectStandardError = true,
        };
        return new(new(start, onOutput: static _ => { }), profile);
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        // A helper process that is slow to die keeps the output pipes open.
        await _process.DisposeAsync().AsTask().WaitAsync(ExitTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await RemoveAsync(_profile);
    }

    private static IEnumerable<string> InstalledPaths()
    {
        if (OperatingSystem.IsMacOS())
            return ["/Applications/Chromium.app/Contents/MacOS/Chromium", "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome"];
        Environment.SpecialFolder[] roots = OperatingSystem.IsWindows()
            ? [Environment.SpecialFolder.ProgramFiles, Environment.SpecialFolder.ProgramFilesX86, Environment.SpecialFolder.LocalApplicationData]
            : [];
        return roots.Select(root => Path.Combine(Environment.GetFolderPath(root), @"Google\Chrome\Application\chrome.exe"));
    }

    /// <summary>Grants media permissions. Without them a page offers no ICE candidate when loopback is the only interface.</summary>
    private static void AllowMedia(string profile, Uri page)
    {
        JObject Allowed() => new() { [$"{page.GetLeftPart(UriPartial.Authority)},*"] = new JObject { ["setting"] = 1 } };
        JObject preferences = new()
        {
            ["profile"] = new JObject
            {
                ["content_settings"] = new JObject
                {
                    ["exceptions"] = new JObject { ["media_stream_mic"] = Allowed(), ["media_stream_camera"] = Allowed() },
                },
            },
        };
        string directory = Directory.CreateDirectory(Path.Combine(profile, "Default")).FullName;
        File.WriteAllText(Path.Combine(directory, "Preferences"), preferences.ToString());
    }

    private static async Task RemoveAsync(string profile)
    {
        // Its helpers may write for a moment after they were killed.
        for (var tries = 20; tries > 0; tries--)
        {
            try
            {
                Directory.Delete(profile, recursive: true);
                return;
            }
            catch (DirectoryNotFoundException)
            {
                return;
            }
            catch (Exception inUse) when (tries > 1 && inUse is IOException or UnauthorizedAccessException)
            {
                await Task.Delay(50);
            }
        }
    }
}

/// <summary>Measures a process together with its descendants.</summary>
internal static class ProcessTree
{
    private const int ParentAt = 1, UserAt = 11, SystemAt = 12;
    private const double TicksPerSecond = 100;

    /// <summary>CPU time of a process and its running descendants; null where there is no /proc.</summary>
    public static TimeSpan? Cpu(int root)
    {
        if (!Platform.UsesLinuxFeatures)
            return null;
        List<(int Id, int Parent, long Ticks)> all = [.. Directory.EnumerateDirectories("/proc").Select(Read).OfType<(int, int, long)>()];
        HashSet<int> tree = [root];
        int known;
        do
        {
            known = tree.Count;
            tree.UnionWith(all.Where(one => tree.Contains(one.Parent)).Select(one => one.Id).ToList());
        }
        while (tree.Count > known);
        return TimeSpan.FromSeconds(all.Where(one => tree.Contains(one.Id)).Sum(one => one.Ticks) / TicksPerSecond);
    }

    private static (int Id, int Parent, long Ticks)? Read(string directory)
    {
        if (!int.TryParse(Path.GetFileName(directory), NumberStyles.None, CultureInfo.InvariantCulture, out int id))
            return null;
        try
        {
            string stat = File.ReadAllText(Path.Combine(directory, "stat"));
            string[] fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            return (id, int.Parse(fields[ParentAt], CultureInfo.InvariantCulture),
                long.Parse(fields[UserAt], CultureInfo.InvariantCulture) + long.Parse(fields[SystemAt], CultureInfo.InvariantCulture));
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
