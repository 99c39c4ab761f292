from lull._front_ends.launcher import launch

launch()
