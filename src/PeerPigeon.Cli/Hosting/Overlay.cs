using Akka.Configuration;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;

namespace PeerPigeon.Cli.Hosting;

/// <summary>The file behind <c>--config</c>.</summary>
internal static class Overlay
{
    // Goes with the threads that read links: whom they tell something runs there too.
    private static readonly string LocalFirst =
        $"akka.actor.default-dispatcher.type = \"{typeof(LocalFirstDispatcherConfigurator).AssemblyQualifiedName}\"";

    /// <summary>What lies over the built-in defaults: the file's settings, and those of the program.</summary>
    /// <exception cref="CliException">The file cannot be read or is not HOCON.</exception>
    public static Config Read(string verb, FileInfo? file, bool verbose, TextWriter error)
    {
        // A signal is StopSignals' alone: Akka.NET would end the meshes while the verb still uses them.
        Config own = HoconConfig.Parse($$"""
            akka {
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              loglevel = {{(verbose ? "DEBUG" : Telemetry.TakesLogs ? "INFO" : "WARNING")}}
              loggers = ["{{typeof(StderrActorLog).AssemblyQualifiedName}}"]
              stdout-loglevel = OFF
              scheduler.implementation = "{{typeof(TicklessScheduler).AssemblyQualifiedName}}"
            }
            {{(SocketThreads.ReadLinksFor(verb) ? LocalFirst : "")}}
            {{StderrActorLog.LeastSetting}} = {{(verbose ? "DEBUG" : "WARNING")}}
            {{KnownSettings.ReportedSetting}} = on
            """);
        if (file is null)
            return own;
        try
        {
            HoconValue given = HoconValue.ParseFile(file.FullName);
            foreach (UnknownSetting unknown in Unknown(given))
                error.WriteLine(Printable.Of($"warning --config '{file.Name}': {unknown}"));
            // What the file says of the level is meant for standard error.
            Config settings = given.ToConfig().WithFallback(own);
            return new HoconSettings(given).GetString("akka.loglevel") is { } level
                ? HoconConfig.Parse($"{StderrActorLog.LeastSetting} = {level}").WithFallback(settings)
                : settings;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException or ConfigurationException)
        {
            throw Refused(verb, file, refused);
        }
    }

    /// <summary>Settings of a file that nothing reads: misspelt, or of another version.</summary>
    internal static IEnumerable<UnknownSetting> Unknown(HoconValue given) => ProgramSettings.Known.FindUnknown(given);

    /// <summary>The error for settings that were read and cannot be used.</summary>
    public static CliException Refused(string verb, FileInfo? file, Exception refused) => new(
        ExitCodes.Unusable, Printable.Of($"pigeon {verb}: {(file is null ? "" : $"--config '{file.Name}': ")}{refused.Message}"), refused);
}
