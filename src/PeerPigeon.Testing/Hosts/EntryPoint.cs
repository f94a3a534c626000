using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.TestKit;

/// <summary>Runs a program's <c>Main</c> in this process, and lets the test configure every host that it builds.</summary>
/// <remarks>Host builders announce themselves to diagnostic listeners for this purpose; <c>WebApplicationFactory</c> relies on it too.</remarks>
internal sealed class EntryPoint(Action<IHostBuilder> configure) : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    // The listeners are global, and several programs can start at once.
    private static readonly AsyncLocal<EntryPoint?> Current = new();

    /// <summary>Completes when <c>Main</c> has returned or thrown.</summary>
    [SuppressMessage("ApiDesign", "RS0030", Justification = "Main blocks its thread for as long as the host runs.")]
    public static Task RunAsync(Assembly program, string[] args, Action<IHostBuilder> configure)
    {
        MethodInfo main = program.EntryPoint!;
        return Task.Factory.StartNew(
            () =>
            {
                EntryPoint observer = new(configure);
                Current.Value = observer;
                using IDisposable subscription = DiagnosticListener.AllListeners.Subscribe(observer);
                object? result = main.Invoke(null, BindingFlags.DoNotWrapExceptions, null, main.GetParameters().Length == 0 ? [] : [args], null);
                if (result is int and not 0)
                    throw new InvalidOperationException($"{program.GetName().Name} has exited with code {result}");
            },
            CancellationToken.None, TaskCreationOptions.LongRunning | TaskCreationOptions.DenyChildAttach, TaskScheduler.Default);
    }

    public void OnNext(DiagnosticListener value)
    {
        // The builder disposes its listener, which ends this subscription.
        if (Current.Value == this && value.Name == "Microsoft.Extensions.Hosting")
            value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (Current.Value == this && value is { Key: "HostBuilding", Value: IHostBuilder builder })
            configure(builder);
    }

    public void OnCompleted()
    {
        // A listener has been disposed.
    }

    public void OnError(Exception error)
    {
        // Diagnostic listeners report no errors.
    }
}
