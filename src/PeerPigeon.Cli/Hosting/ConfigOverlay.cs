using Akka.Configuration;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;

namespace PeerPigeon.Cli.Hosting;

/// <summary>Loads the <c>--config</c> file and combines it with the program's own Akka.NET settings.</summary>
internal static class ConfigOverlay
{
    // Used with inline socket completions: an actor runs on the socket thread that sent it a message.
    private static readonly string LocalFirst =
        $"akka.actor.default-dispatcher.type = \"{typeof(LocalFirstDispatcherConfigurator).AssemblyQualifiedName}\"";

    /// <summary>Returns the settings that override the built-in defaults: those of the file, and then those of the program.</summary>
    /// <exception cref="CliException">The file cannot be read or is not HOCON.</exception>
    public static Config Read(string verb, FileInfo? file, bool verbose, TextWriter error)
    {
        // Only StopSignals handles signals. Akka.NET's hook would stop the meshes while the verb still uses them.
        Config own = HoconConfig.Parse($$"""
            akka {
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              loglevel = {{(verbose ? "DEBUG" : Telemetry.ExportsLogs ? "INFO" : "WARNING")}}
              loggers = ["{{typeof(StderrActorLog).AssemblyQualifiedName}}"]
              stdout-loglevel = OFF
              scheduler.implementation = "{{typeof(TicklessScheduler).AssemblyQualifiedName}}"
            }
            {{(SocketThreads.UsesInlineCompletions(verb) ? LocalFirst : "")}}
            {{StderrActorLog.MinLevelSetting}} = {{(verbose ? "DEBUG" : "WARNING")}}
            {{KnownSettings.ReportedSetting}} = on
            """);
        if (file is null)
            return own;
        try
        {
            HoconValue given = HoconValue.ParseFile(file.FullName);
            foreach (UnknownSetting unknown in Unknown(given))
                error.WriteLine(Printable.Of($"warning --config '{file.Name}': {unknown}"));
            // A log level in the file applies to standard error.
            Config settings = given.ToConfig().WithFallback(own);
            return new HoconSettings(given).GetString("akka.loglevel") is { } level
                ? HoconConfig.Parse($"{StderrActorLog.MinLevelSetting} = {level}").WithFallback(settings)
                : settings;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException or ConfigurationException)
        {
            throw Refused(verb, file, refused);
        }
    }

    /// <summary>Finds the unknown settings in a file, which are misspelt or belong to another version.</summary>
    internal static IEnumerable<UnknownSetting> Unknown(HoconValue given) => ProgramSettings.Known.FindUnknown(given);

    /// <summary>Creates the error for invalid settings.</summary>
    public static CliException Refused(string verb, FileInfo? file, Exception refused) => new(
        ExitCodes.UsageError, Printable.Of($"pigeon {verb}: {(file is null ? "" : $"--config '{file.Name}': ")}{refused.Message}"), refused);
}
