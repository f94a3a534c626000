using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Output;
using PeerPigeon.Lab.Faults;

namespace PeerPigeon.Lab;

/// <summary>The result of a lab run, from which all reports are made.</summary>
/// <param name="Plan">The plan that was run.</param>
/// <param name="Outcomes">The outcomes of the steps that were run.</param>
/// <param name="Violations">The violations of the delivery invariants.</param>
/// <param name="Messages">The number of messages sent, and the number of deliveries.</param>
/// <param name="Took">The total duration, including the shutdown of all processes.</param>
internal sealed record LabResult(
    LabPlan Plan, IReadOnlyList<StepOutcome> Outcomes, IReadOnlyList<string> Violations, (int Sent, int Received) Messages, TimeSpan Took)
{
    /// <summary>Whether every step passed and no invariant was violated.</summary>
    public bool Passed =>
        AllViolations.Count == 0 && Outcomes.Count == Plan.Steps.Length && Outcomes.All(outcome => outcome.Fault is null);

    /// <summary>The failures of the final stop; null if a step has failed, so that the stop was not checked.</summary>
    public IReadOnlyList<string>? BadExits { get; init; }

    /// <summary>Why the lab has failed, apart from its steps.</summary>
    public IReadOnlyList<string> AllViolations => [.. Violations, .. BadExits ?? []];

    /// <summary>The lab's own messages, as a part of a summary. It cannot count those of programs.</summary>
    public string MessageSummary => Messages.Sent == 0 ? "" : $"; {Counted.Of(Messages.Sent, "message")} sent, {Messages.Received} received";

    /// <summary>What happened to the processes, in order.</summary>
    public IReadOnlyList<LabEvent> Events { get; init; } = [];

    /// <summary>When it began.</summary>
    public DateTimeOffset Began { get; init; }

    /// <summary>The mechanism that emulated delay and loss; null if there were none.</summary>
    public string? ImpairmentMethod { get; init; }

    /// <summary>The directory in which a failed lab has left the data and state of its processes; null if it left none.</summary>
    public string? KeptDirectory { get; init; }

    /// <summary>The networks that peers have been in.</summary>
    public IList<string> Networks =>
    [
        .. Events.Where(entry => entry is { Kind: LabEventKind.Network, Detail.Length: > 0 })
            .Select(entry => entry.Detail).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal),
    ];

    /// <summary>How long its steps took.</summary>
    public TimeSpan StepsDuration => Outcomes.Count > 0 ? Outcomes[^1].At + Outcomes[^1].Took : TimeSpan.Zero;

    /// <summary>The invariants of every lab, with their violations.</summary>
    public IReadOnlyList<LabInvariant> Invariants =>
    [
        new("No peer receives a message twice or outside the network it was sent in.", Violations)
        {
            WhyUnchecked = Messages.Received > 0 ? null : "no message of the lab was delivered, and it does not see the messages of your programs",
        },
        new(
            "No process exits unexpectedly.",
            [.. Events.Where(entry => entry.Kind == LabEventKind.Lost).Select(entry => $"{entry.Name} exited unexpectedly")])
        {
            WhyUnchecked = Events.Any(entry => entry.Kind == LabEventKind.Starts) ? null : "no process was started",
        },
        new("Every process stops cleanly at the end.", BadExits ?? []) { WhyUnchecked = BadExits is null ? "a step has failed" : null },
    ];

    /// <summary>Its fields in JSON.</summary>
    public (string Name, JToken? Value)[] Fields =>
    [
        ("lab", Plan.Name), ("ok", Passed), ("steps", Plan.Steps.Length), ("held", Outcomes.Count(outcome => outcome.Fault is null)),
        ("violations", new JArray(AllViolations)), ("said", Messages.Sent), ("heard", Messages.Received),
        ("seconds", Math.Round(Took.TotalSeconds, 2)), ("kept", KeptDirectory),
    ];

    /// <summary>A step's fields in JSON.</summary>
    public static (string Name, JToken? Value)[] FieldsOf(StepOutcome outcome) =>
    [
        ("number", outcome.Number), ("step", outcome.Text), ("ok", outcome.Fault is null), ("detail", outcome.Fault),
        ("seconds", Math.Round(outcome.Took.TotalSeconds, 2)),
        .. FaultFieldsOf(outcome),
    ];

    private static (string Name, JToken? Value)[] FaultFieldsOf(StepOutcome outcome) =>
        outcome.Seed is { } seed ? [("seed", seed), ("faults", new JArray(outcome.Injected.Select(JsonOf)))] : [];

    private static JObject JsonOf(InjectedFault injected) => new()
    {
        ["number"] = injected.Fault.Number,
        ["kind"] = $"{injected.Fault.Kind}",
        ["subjects"] = new JArray(injected.Fault.Subjects.AsEnumerable()),
        ["description"] = injected.Fault.Description,
        ["at"] = Math.Round(injected.At.TotalSeconds, 2),
        ["seconds"] = Math.Round(injected.Took.TotalSeconds, 2),
    };
}

/// <summary>A condition that must hold during the whole lab.</summary>
internal sealed record LabInvariant(string Text, IReadOnlyList<string> Violations)
{
    /// <summary>Why this run had nothing to check; null if it had.</summary>
    public string? WhyUnchecked { get; init; }
}
