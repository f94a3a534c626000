namespace Fleet.VirtualTime;

internal sealed record Reading(decimal Celsius, DateTimeOffset At);

/// <summary>A command to show a text on an edge's display.</summary>
internal sealed record ShowText(string Text);

/// <summary>A sale at an edge's till. The receipt number is unique within its shop.</summary>
internal sealed record Sale(string Receipt, decimal Amount);

internal sealed record FleetSettings(decimal TargetCelsius, int ReportSeconds = 5);

/// <summary>An edge's settings, the last lines of its display, and the SHA-256 of its firmware.</summary>
internal sealed record EdgeStatus(FleetSettings Settings, IReadOnlyList<string> Display, string? Firmware);
