using System.Globalization;

namespace PeerPigeon.Protocol;

/// <summary>Names a broadcast in a <see cref="LinkControl.Sync"/>.</summary>
/// <param name="Origin">The peer that sent it.</param>
/// <param name="Number">Its sequence number.</param>
/// <param name="Age">The milliseconds since it was sent.</param>
internal readonly record struct EarlierBroadcast(PeerId Origin, long Number, int Age)
{
    public static EarlierBroadcast? Parse(string text)
    {
        if (text.Split(' ') is not [var originText, var numberText, var ageText] || !PeerId.TryParse(originText, out PeerId origin))
            return null;
        if (!long.TryParse(numberText, NumberStyles.None, CultureInfo.InvariantCulture, out long number) || number > JsonNumber.MaxSafeInteger)
            return null;
        return int.TryParse(ageText, NumberStyles.None, CultureInfo.InvariantCulture, out int age) ? new(origin, number, age) : null;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Origin} {Number} {Age}");
}
