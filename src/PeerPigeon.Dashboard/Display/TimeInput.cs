using System.Globalization;

namespace PeerPigeon.Dashboard.Display;

/// <summary>The value of a <c>datetime-local</c> field. It is in UTC, because the browser and the host may be in different zones.</summary>
internal static class TimeInput
{
    /// <returns>Null if the field is empty. A browser also reports an incomplete one as that.</returns>
    public static DateTimeOffset? Parse(object? value) =>
        DateTimeOffset.TryParse(value as string, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time) ? time : null;

    public static string Format(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
