using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace PeerPigeon.TestKit;

/// <summary>One run of a scenario, as environment variables select it.</summary>
/// <param name="Faults">The numbers of the faults to inject; null for the seed's whole schedule.</param>
internal sealed record Replay(ulong Seed, ImmutableArray<int>? Faults)
{
    private const string SeedVariable = "PIGEON_SEED";
    private const string FaultsVariable = "PIGEON_FAULTS";
    private const string NoFaults = "none";

    private static readonly string[] TestAttributes =
        ["FactAttribute", "TheoryAttribute", "TestAttribute", "TestCaseAttribute", "TestMethodAttribute"];

    /// <returns>Null if no seed is selected.</returns>
    /// <exception cref="InvalidOperationException">A variable is invalid.</exception>
    public static Replay? Read(Func<string, string?> readVariable)
    {
        string seed = readVariable(SeedVariable)?.Trim() ?? "";
        string faults = readVariable(FaultsVariable)?.Trim() ?? "";
        if (seed.Length == 0)
        {
            return faults.Length == 0
                ? null
                : throw new InvalidOperationException($"{FaultsVariable} is '{faults}', but {SeedVariable} is not set; set both or neither");
        }

        if (!ulong.TryParse(seed, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number))
            throw new InvalidOperationException($"{SeedVariable} is '{seed}'; it must be a whole number from 0 to {ulong.MaxValue}, or unset");
        return new Replay(number, faults.Length == 0 ? null : ParseFaults(faults));
    }

    public static string UnknownFault(int fault, ulong seed, int count) =>
        $"{FaultsVariable} names the fault {fault}, but the schedule of the seed {seed} has {count}; copy the command from the latest failure";

    /// <summary>The command that runs the test method on the caller's stack, or else the calling program.</summary>
    public static string CommandOfCaller()
    {
        MethodBase? test = new StackTrace().GetFrames().Select(frame => SourceOf(frame.GetMethod())).FirstOrDefault(IsTest);
        if (test?.DeclaringType?.FullName is { } type)
            return $"dotnet test --filter FullyQualifiedName~{type}.{test.Name}";
        return Assembly.GetEntryAssembly()?.GetName().Name == "testhost" ? "dotnet test" : "dotnet run";
    }

    /// <summary>The options that set the variables. Unlike an assignment before the command, they work in every shell.</summary>
    public override string ToString()
    {
        string faults = Faults is { IsEmpty: false } numbers ? string.Join('+', numbers) : NoFaults;
        return Faults is null ? $"-e {SeedVariable}={Seed}" : $"-e {SeedVariable}={Seed} -e {FaultsVariable}={faults}";
    }

    // Commas are read but not written, because MSBuild and PowerShell split arguments at them.
    private static ImmutableArray<int> ParseFaults(string faults)
    {
        if (faults.Equals(NoFaults, StringComparison.OrdinalIgnoreCase))
            return [];
        return [.. faults.Split(['+', ','], StringSplitOptions.TrimEntries).Select(Parse)];

        int Parse(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number > 0
            ? number
            : throw new InvalidOperationException($"{FaultsVariable} is '{faults}'; it must be numbers of faults such as 2+5, or {NoFaults}");
    }

    private static bool IsTest(MethodBase? method) =>
        method is not null && method.CustomAttributes.Any(attribute => TestAttributes.Contains(attribute.AttributeType.Name));

    // After its first await, an asynchronous method is on the stack only as its state machine.
    private static MethodBase? SourceOf(MethodBase? frame)
    {
        const BindingFlags all = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;
        Type? machine = frame?.DeclaringType;
        if (machine?.DeclaringType is not { } owner || !machine.IsAssignableTo(typeof(IAsyncStateMachine)))
            return frame;
        return Array.Find(owner.GetMethods(all), method => method.GetCustomAttribute<AsyncStateMachineAttribute>()?.StateMachineType == machine);
    }
}
