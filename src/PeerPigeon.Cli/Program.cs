using PeerPigeon.Actors.Common;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Service;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Transport;

// An unhandled exception on any thread ends the process with one line instead of a stack trace.
AppDomain.CurrentDomain.UnhandledException += static (_, fault) =>
{
    Exception? thrown = fault.ExceptionObject as Exception;
    Console.Error.WriteLine(Printable.Of($"pigeon: internal error, please report it: {thrown?.GetType().Name}: {thrown?.Message}"));
    Environment.Exit(ExitCodes.Failed);
};

// Standard output is reserved for events and replies. Akka.Hosting would print startup errors there, with a stack trace.
Console.SetOut(TextWriter.Null);
if (!StandardStreams.IsInherited(StandardStreams.Error))
    Console.SetError(TextWriter.Null);

// Telemetry exporters create their own HTTP clients, which must also bypass the proxy for a local collector.
HttpClient.DefaultProxy = new OutboundProxy(HttpClient.DefaultProxy);

HeapGuard.OwnsProcess = true;
SqliteLibrary.RegisterResolver();
if (args is [var verb, ..] && SocketThreads.UsesInlineCompletions(verb))
    SocketThreads.EnableInlineCompletions();
OwnProgram.EndWithParent(Environment.GetEnvironmentVariable, static () => Environment.Exit(ExitCodes.Failed));
if (OperatingSystem.IsWindows() && args is ["join" or "hub" or "bridge", ..] && WindowsService.IsCurrentProcess)
    return await WindowsService.RunAsync(args);
return await PigeonProgram.RunAsync(args, CliEnvironment.OfProcess());
