using Newtonsoft.Json.Linq;

namespace PeerPigeon.Lab;

/// <summary>How a lab ended.</summary>
/// <param name="Plan">What was played.</param>
/// <param name="Outcomes">The steps that were played.</param>
/// <param name="Violations">What must never be, and was.</param>
/// <param name="Lines">How many were said, and how often one was heard.</param>
/// <param name="Took">How long it took, the end of all processes included.</param>
internal sealed record LabResult(
    LabPlan Plan, IReadOnlyList<LabOutcome> Outcomes, IReadOnlyList<string> Violations, (int Said, int Heard) Lines, TimeSpan Took)
{
    /// <summary>Whether all held.</summary>
    public bool Held => Violations.Count == 0 && Outcomes.Count == Plan.Steps.Length && Outcomes.All(outcome => outcome.Fault is null);

    /// <summary>What happened to the processes, in order.</summary>
    public IReadOnlyList<LabNote> Notes { get; init; } = [];

    /// <summary>When it began.</summary>
    public DateTimeOffset Began { get; init; }

    /// <summary>What made delay and loss; null: nothing did.</summary>
    public string? LinesBy { get; init; }

    /// <summary>How long its steps took.</summary>
    public TimeSpan Played => Outcomes.Count > 0 ? Outcomes[^1].At + Outcomes[^1].Took : TimeSpan.Zero;

    /// <summary>What has to be true all along.</summary>
    public IReadOnlyList<LabPromise> Promises =>
    [
        new("Nobody hears a line twice, or in another network than the one that it was said in.", Violations),
        new(
            "No process ends unexpectedly.",
            [.. Notes.Where(note => note.Kind == LabNoteKind.Lost).Select(note => $"{note.Name} ended by itself")]),
    ];

    /// <summary>Its fields in JSON.</summary>
    public (string Name, JToken? Value)[] Fields =>
    [
        ("lab", Plan.Name), ("ok", Held), ("steps", Plan.Steps.Length), ("held", Outcomes.Count(outcome => outcome.Fault is null)),
        ("violations", new JArray(Violations)), ("said", Lines.Said), ("heard", Lines.Heard), ("seconds", Math.Round(Took.TotalSeconds, 2)),
    ];

    /// <summary>A step's fields in JSON.</summary>
    public static (string Name, JToken? Value)[] FieldsOf(LabOutcome outcome) =>
    [
        ("number", outcome.Number), ("step", outcome.Text), ("ok", outcome.Fault is null), ("detail", outcome.Fault),
        ("seconds", Math.Round(outcome.Took.TotalSeconds, 2)),
    ];
}

/// <summary>What has to be true all along.</summary>
/// <param name="Text">In words.</param>
/// <param name="Broken">Where it was not.</param>
internal sealed record LabPromise(string Text, IReadOnlyList<string> Broken);
