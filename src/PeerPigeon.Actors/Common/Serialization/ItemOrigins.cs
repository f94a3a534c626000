using Newtonsoft.Json.Linq;

namespace PeerPigeon.Actors.Common;

/// <summary>Finds which item of a list each item of its changed version continues. JSON items have no identity, so their content decides.</summary>
internal static class ItemOrigins
{
    /// <returns>For each item of <paramref name="after"/>, its index in <paramref name="before"/>, or null if it is new.</returns>
    public static int?[] Find(JArray before, JArray after)
    {
        int?[] origins = FindUnchanged(before, after);
        SortedSet<int> free = [.. Enumerable.Range(0, before.Count).Except(origins.OfType<int>())];
        int[] changed = [.. Enumerable.Range(0, after.Count).Where(index => origins[index] is null && after[index] is JContainer)];

        // The closest matches choose first, so that a new item cannot take the origin of an edited one.
        foreach (int index in changed.OrderByDescending(index => Closest(index).Likeness))
        {
            if (Closest(index) is (var origin, >= 0.5))
                Take(index, origin);
        }

        // An item without any likeness is an edit only if nothing has moved.
        bool hasKeptPositions = before.Count == after.Count && origins.Index().All(origin => origin.Item is null || origin.Item == origin.Index);
        foreach (int index in changed.Where(index => hasKeptPositions && origins[index] is null))
            Take(index, index);
        return origins;

        (int Origin, double Likeness) Closest(int index) => free
            .Select(origin => (Origin: origin, Likeness: LikenessOf(before[origin], after[index])))
            .DefaultIfEmpty().MaxBy(match => (match.Likeness, -Math.Abs(match.Origin - index)));

        void Take(int index, int origin)
        {
            origins[index] = origin;
            free.Remove(origin);
        }
    }

    private static int?[] FindUnchanged(JArray before, JArray after)
    {
        Dictionary<JToken, Queue<int>> places = Enumerable.Range(0, before.Count).GroupBy(index => before[index], JToken.EqualityComparer)
            .ToDictionary(equal => equal.Key, equal => new Queue<int>(equal), JToken.EqualityComparer);
        return [.. after.Select(item => places.GetValueOrDefault(item) is { Count: > 0 } equal ? equal.Dequeue() : (int?)null)];
    }

    // The share of an object's fields that have kept their values.
    private static double LikenessOf(JToken before, JToken after) => before is JObject { Count: > 0 } former && after is JObject next
        ? (double)former.Properties().Count(field => JToken.DeepEquals(field.Value, next[field.Name])) / former.Count
        : 0;
}
