using System.Globalization;

namespace PeerPigeon.Cli.Terminal;

/// <summary>Formats progress rows (bar, amount, rate and remaining time), byte sizes and durations.</summary>
internal static class ProgressText
{
    private const int BarCells = 20;

    /// <summary>Formats a progress row.</summary>
    /// <param name="title">The name of the task.</param>
    /// <param name="done">The completed amount.</param>
    /// <param name="total">The total amount. If null, there is no bar.</param>
    /// <param name="amount">Formats an amount with its unit, for example <c>12 seeds</c>.</param>
    /// <param name="room">The available columns. If they are too few, the bar is omitted first.</param>
    public static string Of(string title, double done, double? total, TimeSpan elapsed, Func<double, string> amount, int room)
    {
        double rate = elapsed.TotalSeconds > 0.2 ? done / elapsed.TotalSeconds : 0;
        string how = total is { } all ? $"{amount(done)} of {amount(all)}" : amount(done);
        string speed = rate > 0 ? $"  {amount(rate)}/s" : "";
        string left = rate > 0 && total is { } end && end > done ? $"  {Time(TimeSpan.FromSeconds((end - done) / rate))} left" : "";
        var text = $"{how}{speed}{left}";
        if (total is > 0 && TextWidth.Of(title) + BarCells + TextWidth.Of(text) + 4 <= room)
        {
            int full = (int)(Math.Clamp(done / total.Value, 0, 1) * BarCells);
            return $"{title}  {new string('█', full)}{new string('░', BarCells - full)}  {text}";
        }

        return TextWidth.Clip($"{title}  {text}", room);
    }

    /// <summary>Formats a byte count with a suitable unit.</summary>
    public static string Bytes(double bytes) => bytes switch
    {
        >= 1e9 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e9:0.0} GB"),
        >= 1e6 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:0.0} MB"),
        >= 1e3 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e3:0.0} kB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes:0} B"),
    };

    /// <summary>Formats a duration with at most two units.</summary>
    public static string Time(TimeSpan time) => time switch
    {
        { Days: >= 365 } => $"{time.Days / 365} y {time.Days % 365} d",
        { Days: >= 2 } => $"{time.Days} d {time.Hours} h",
        { TotalHours: >= 1 } => $"{(long)time.TotalHours} h {time.Minutes} min",
        { TotalMinutes: >= 1 } => $"{time.Minutes} min {time.Seconds} s",
        _ => $"{Math.Max(0, Math.Ceiling(time.TotalSeconds)):0} s",
    };

    /// <summary>A round-trip time; a dash if it is unknown.</summary>
    public static string RoundTrip(double? milliseconds) =>
        milliseconds is { } known ? string.Create(CultureInfo.InvariantCulture, $"{Math.Round(known, known < 10 ? 1 : 0)} ms") : "-";
}
