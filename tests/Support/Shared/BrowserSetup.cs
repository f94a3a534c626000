namespace PeerPigeon.Tests;

/// <summary>Locates the browsers and tools that browser tests need, and gives the skip reason if one is missing.</summary>
internal static class BrowserSetup
{
    private static readonly string[] Names = ["chromium", "chromium-browser", "google-chrome"];
    private static readonly string[] FirefoxNames = ["firefox-esr", "firefox"];

    /// <summary>The Chromium executable; null when there is none on the path.</summary>
    public static string? Chromium { get; } = Names.Select(OnPath).FirstOrDefault(found => found is not null);

    /// <summary>The Firefox executable: the value of <c>PIGEON_FIREFOX</c>, or the first one on the path; null when there is none.</summary>
    public static string? Firefox { get; } = Environment.GetEnvironmentVariable("PIGEON_FIREFOX") is { Length: > 0 } configured
        ? configured
        : FirefoxNames.Select(OnPath).FirstOrDefault(found => found is not null);

    /// <summary>
    /// Why a test in a browser is skipped; null when it is not. With <c>PIGEON_REQUIRE_INTEROP=1</c> nothing is skipped: what is missing fails.
    /// </summary>
    public static string? Missing { get; } = SkipReason(Chromium, NoChromium);

    /// <summary>Like <see cref="Missing"/>, for tests in Firefox.</summary>
    public static string? MissingForFirefox { get; } = SkipReason(Firefox, NoFirefox);

    public static string NoChromium => $"none of {string.Join(", ", Names)} is on the path; on Debian: apt-get install chromium";

    public static string NoFirefox =>
        $"none of {string.Join(", ", FirefoxNames)} is on the path and PIGEON_FIREFOX is not set; on Debian: apt-get install firefox-esr";

    private static string? SkipReason(string? browser, string noBrowser) =>
        Environment.GetEnvironmentVariable("PIGEON_REQUIRE_INTEROP") == "1" ? null
        : browser is null ? noBrowser
        : NpmPackage.IsInstalled || OnPath("npm") is not null ? null
        : "npm is not installed, and so PeerPigeon 1.1.3 cannot be; on Debian: apt-get install nodejs npm";

    private static string? OnPath(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Select(folder => Path.Combine(folder, program))
        .FirstOrDefault(File.Exists);
}
